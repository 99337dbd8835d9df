set -e
[ -d "$state" ] || mkdir -p "$state"
if [ -n "$version" ]; then
  echo "$replaced" >"$state/replaced.new"
  put_in_place "$state/replaced.new" "$state/replaced"
fi
print_record "$@" >"$state/applied.new"
chmod 0644 "$state/applied.new"
put_in_place "$state/applied.new" "$state/applied"
# A link cannot cross file systems. Only root can read the record then.
ln -f "$state/applied" "$public" 2>/dev/null || rm -f "$public"
