set -e
mkdir -p "$state"
echo "$replaced" >"$state/replaced.new"
mv -f "$state/replaced.new" "$state/replaced"
echo "$version" >"$state/applied.new"
mv -f "$state/applied.new" "$state/applied"
