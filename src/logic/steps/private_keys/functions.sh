is_key() { [ -f "$1" ] && grep -qs 'PRIVATE KEY' "$1"; }
is_recorded() { grep -aqsxF "$*" "$ledger"; }
is_among() { case " $2 " in *" $1 "*) ;; *) false ;; esac; }

# judge_key FILE PATH: FILE is the key at PATH, or a copy of an earlier one.
judge_key() {
  sum=$(sha256sum <"$1") sum=${sum%% *}
  if [ -L "$1" ]; then
    echo "foreign $sum $1"
  elif is_recorded installed "$sum" "$2" || is_recorded last "$sum" "$2"; then
    if is_among "$sum" "$kept_elsewhere" || { [ "$1" != "$2" ] && ! is_recorded last "$sum" "$2"; }; then
      echo "delete $sum $1"
    else
      echo "last $sum $1"
      echo "record $sum $2"
    fi
  elif profile_is_managed && ! is_recorded complete && is_among "$sum" "$presumed_installed"; then
    echo "delete $sum $1"
  else
    echo "foreign $sum $1"
  fi
}

# Prints VERDICT SHA256 FILE for each key. A reset may have added the date to the state directory's name.
judge_keys() {
  # shellcheck disable=SC2086 # a list of files
  { printf '%s\n' $key_paths; cut -sd ' ' -f 3- "$ledger" 2>/dev/null; } | sort -u | while IFS= read -r path; do
    for file in "$path" "$path".[0-9]* "$path".new.[0-9]* "$state"*/old/"${path#/}" "$state"*/saving/"${path#/}"; do
      ! is_key "$file" || judge_key "$file" "$path"
    done
    # Only quorate uses these names, for a key on its way into place.
    for file in "${path%/*}/.${path##*/}".new.* "${path%/*}/.quorate-switch" "$state"*/new/"${path#/}"; do
      ! is_key "$file" || echo "delete - $file"
    done
  done | sort -u
}

# What the ledger has once the keys in $verdicts are deleted.
remaining_record() {
  ! profile_is_managed || echo complete
  echo "$verdicts" | sed -n 's/^record /last /p'
}

probe_keys() {
  verdicts=$(judge_keys)
  echo "$verdicts" | sed -n 's/^foreign [^ ]*/keeps foreign key/p; s/^last [^ ]*/keeps last copy/p'
  ! echo "$verdicts" | sed -n 's/^delete [^ ]* \(.*\)/\1 is there/p' | grep . || return 1
  [ "$(cat "$ledger" 2>/dev/null)" = "$(remaining_record)" ] || { echo "$ledger is out of date"; return 1; }
}

delete_keys() {
  verdicts=$(judge_keys)
  echo "$verdicts" | sed -n 's/^delete [^ ]* //p' | while IFS= read -r file; do
    rm -f -- "$file" && fsync "${file%/*}/" && echo "Deleted $file" || exit 1
  done || return 1

  remaining_record >"$ledger.new" && put_in_place "$ledger.new" "$ledger" || return 1
  [ -s "$ledger" ] || rm "$ledger"
}
