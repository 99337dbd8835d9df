set -e
ln -sfn "$version" "$releases/.current"
put_in_place "$releases/.current" "$releases/current"
link_programs
