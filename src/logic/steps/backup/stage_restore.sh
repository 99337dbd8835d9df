lock_database
trap 'rm -f "$file"' EXIT
require_upload "$file" "$checksum"
restore_into "$file"
