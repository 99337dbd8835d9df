lock_database
trap 'rm -f "$file"' EXIT
[ "$(checksum_in "$file")" = "$checksum" ] || fail 'the file changed after it was verified'
restore_into "$file" "$snapshot_revision"
