# Describes the runs that have changed this node, as far as this user can read their records.
if [ "$(id -u)" = 0 ]; then
  echo "last-run $(head -n 1 "$state/applied" 2>/dev/null)"
  echo "replaced $(cat "$state/replaced" 2>/dev/null)"
fi
if [ ! -e "$state" ]; then
  echo 'last-run '
# An older release replaces the record without its second name, whose text is then out of date.
elif [ "$(stat -c %h "$public" 2>/dev/null || echo 0)" -gt 1 ]; then
  sed '1s/^/last-run /; 1!s/^/recorded /' "$public" 2>/dev/null || :
fi
