db=$data/member/snap/db

# etcdctl rejects a flag that is also set in the environment.
tool() { env -i PATH="$tools:$PATH" ETCDCTL_API=3 "$@"; }

# The offline commands moved to etcdutl in 3.5.
snapshot_tool() {
  if [ -x "$tools/etcdutl" ]; then tool etcdutl snapshot "$@"; else tool etcdctl snapshot "$@"; fi
}

error_in() { printf '%s\n' "$1" | grep -m 1 '^Error\|^panic' || printf '%s\n' "$1" | tail -n 1; }

# require_space DIR BYTES: on etcd's own disk, room for its WAL has to remain.
require_space() {
  needed=$(($2 / 1024 + 1024))
  [ "$(stat -L -c %d "$1")" != "$(stat -L -c %d "$data" 2>/dev/null)" ] || needed=$((needed + reserve_kib))
  free=$(df -Pk "$1" | awk 'END { print $4 }')
  [ "$free" -ge "$needed" ] || fail "$1 has $((free / 1024)) MB free, but $((needed / 1024)) MB are needed"
}

# require_backup_space DIR: on its own disk, etcd may need room for a second database.
require_backup_space() {
  bytes=$(stat -c %s "$db" 2>/dev/null) || fail "$db does not exist"
  [ "$(stat -L -c %d "$1")" != "$(stat -L -c %d "$data")" ] || bytes=$((2 * bytes))
  require_space "$1" "$bytes"
}

# append_checksum FILE HEX: the shell's own printf lacks \x.
append_checksum() { env printf "$(echo "$2" | sed 's/../\\x&/g')" >>"$1" || fail "$1 cannot be written"; }

# require_upload FILE CHECKSUM: etcd verifies the checksum when it restores. A copy of a database
# consists of whole pages, and has none yet.
require_upload() {
  [ $(($(stat -c %s "$1") % 512)) != 0 ] || append_checksum "$1" "$2"
  [ "$(checksum_in "$1")" = "$2" ] || fail 'the file changed after it was verified'
}

save_snapshot() {
  output=$(own_ctl --command-timeout 4h snapshot save "$1" 2>&1) || fail "$(error_in "$output")"
}

# copy_database FILE: makes a snapshot for a member that serves no clients.
copy_database() {
  cp "$db" "$1" || fail "$db cannot be copied"
  cmp -s "$db" "$1" || fail 'the database changed while it was copied'
  append_checksum "$1" "$(sha256sum <"$1" | cut -c 1-64)"
}

# keep_backup save_snapshot|copy_database FILE: the file gets its name only once it is verified.
# $note, if set, says why the data is not known to be the majority's, and goes into FILE.note.
keep_backup() {
  mkdir -p "${2%/*}" || fail "${2%/*} cannot be created"
  partial=${2%/*}/.partial-$(uname -n)
  rm -f "$partial" "$partial.part"
  require_backup_space "${2%/*}"
  (
    trap 'rm -f "$partial" "$partial.part"' EXIT
    "$1" "$partial"
    matches_checksum "$partial" || fail 'the snapshot does not match its checksum'
    [ -z "${note-}" ] || { echo "$note" >"$2.note" && flush "$2.note"; } || fail "$2.note cannot be written"
    chmod 0600 "$partial" && put_in_place "$partial" "$2"
  ) || exit 1
  echo "Saved $2"
  [ -z "${note-}" ] || echo "No majority of the members has confirmed this backup's data."
}

revision_of() { snapshot_tool status "$1" -w json 2>/dev/null | revision_in "$1"; }
