# A reset removes the ledger with the timer. Only the timer of an earlier version runs without one.
is_of_this_cluster() {
  if [ -e "$ledger" ]; then grep -qF " $1" "$ledger"; else [ -e "$timer" ]; fi
}

# Prints each backup, newest first: modification time, size and path. Lines with remarks may follow.
stat -c '%Y %s %n' "$dir/$stem"*.db "$default_dir/$stem"*.db 2>/dev/null | sort -ru | while read -r time bytes path; do
  intact=yes
  is_intact "$path" || intact=
  # Retention may have deleted it meanwhile.
  [ -e "$path" ] || continue
  echo "$time $bytes $path"
  case $path in */"$own"*_scheduled.db) is_of_this_cluster "$path" || echo earlier ;; esac
  [ -n "$intact" ] || echo damaged
  [ ! -e "$path.note" ] || sed 's/^/note /' "$path.note"
  ! is_doubted "$path" || continue
  case $path in *_before-recover.db) ;; *) [ -z "$intact" ] || [ -n "$lists_all" ] || break ;; esac
done
