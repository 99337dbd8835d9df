# shellcheck disable=SC2154 # the caller sets $unit and $has_new_ca
set -e
trap '' HUP PIPE
now=$(date -u +%Y%m%dT%H%M%SZ)

# stage FILE…: writes the standard input beside each file, with that file's owner and mode.
stage() {
  content=$(cat)
  for file; do
    cp -pL --remove-destination "$file" "$file.$now"
    cp -pL --remove-destination "$file" "$file.new.$$"
    printf '%s\n' "$content" >"$file.new.$$"
    flush "$file.$now" "$file.new.$$"
  done
}

# renew FILE…: etcd reads its certificate and key for each connection, but its CA only when it starts.
renew() {
  for file; do mv -fT "$file.new.$$" "$file"; done
  for file; do fsync "${file%/*}/"; done
  [ -z "$has_new_ca" ] || systemctl restart "$unit"

  # The member is ready once it has found its peers. The next survey decides whether it serves.
  for _ in $(seq 30); do
    ! systemctl is-active -q "$unit" || break
    sleep 1
  done
}
