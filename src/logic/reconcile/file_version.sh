set -e
mkdir -p "$state"
echo "$replaced" >"$state/replaced.new"
put_in_place "$state/replaced.new" "$state/replaced"
echo "$version" >"$state/applied.new"
put_in_place "$state/applied.new" "$state/applied"
