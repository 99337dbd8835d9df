# Only a restore can bump the revision, so the member restores its own data.
file=$data/aside.recovered.db
trap 'rm -f "$file"' EXIT
copy_database "$file"
current=$(revision_of "$file" | grep .) || fail 'the revision of the database cannot be read'
restore_into "$file" "$current"
