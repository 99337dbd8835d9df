set -e
# Once the process has ended, only this note shows where its data is.
mkdir -p "${note%/*}"
printf '%s\n' "$@" >>"$note"
sync "$note" "${note%/*}"

for unit in $units; do
  [ "$(systemctl is-enabled "$unit" 2>/dev/null)" != enabled ] || systemctl disable -q "$unit"
  systemctl stop "$unit"
done

for signal in TERM KILL; do
  is_etcd "$pid" || break
  # A suspended process handles no signal until it continues.
  { kill -s "$signal" "$pid" && kill -s CONT "$pid"; } 2>/dev/null || :
  for _ in $(seq 200); do
    is_etcd "$pid" || break
    sleep 0.1
  done
done
