set -e
data=$(readlink -m "$data") now=$(date -u +%Y%m%dT%H%M%SZ)
dated() { if mountpoint -q "$1"; then echo "$1/aside.$now"; else echo "$1.$now"; fi; }

for dir; do
  [ -e "$dir/member" ] || continue
  db=$dir/member/snap/db
  [ ! -e "$db" ] || flock -n "$db" true || { echo "a process still uses $dir"; exit 1; }
  if [ "${dir%/*}" = "$data" ] && ! mountpoint -q "$dir"; then
    # The new member's directory must have nothing else in it.
    source=$dir aside=$(dated "$data")
  else
    source=$dir/member aside=$(dated "$dir")
  fi
  install -d -m 0700 "$aside"
  # A wal-dir beside the member's folder goes with it.
  for log in "$dir"/*/*.wal; do
    [ "$source" = "$dir" ] || [ ! -e "$log" ] || mountpoint -q "${log%/*}" || mv -n "${log%/*}" "$aside"
  done
  mv -nT "$source" "$aside/${source##*/}"
  echo "$source is now in $aside"
done
[ ! -e "$settings" ] || mv -nT "$settings" "$settings.$now"

rm -f "$note"
rmdir "${note%/*}" 2>/dev/null || :
