lock_database
[ -d "$dir" ] || dir=/var/tmp
require_backup_space "$dir"
scratch=$(mktemp -d -p "$dir" .quorate-backup.XXXXXX) || exit 1
trap 'rm -rf "$scratch"' EXIT
trap exit HUP PIPE TERM
file=$scratch/snapshot.db
