# A restore bumps the revision, and needs no log. So the member restores its own database.
file=$data/aside.recovered.db
trap 'rm -f "$file"' EXIT
copy_database "$file"
restore_into "$file"
