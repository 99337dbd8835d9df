# shellcheck disable=SC3013 # every sh has -ef
# Describes the runs that have changed this node, as far as this user can read their records.
first_line() { read -r line 2>/dev/null <"$1" || line=; printf '%s\n' "$line"; }

if runs_as_root; then
  echo "last-run $(first_line "$state/applied")"
  echo "replaced $(first_line "$state/replaced")"
fi
if [ ! -e "$state" ]; then
  echo 'last-run '
# An older release replaces the record without its second name, whose text is then out of date.
elif [ -r "$public" ] && { [ "$public" -ef "$state/applied" ] || [ "$(stat -c %h "$public")" -gt 1 ]; }; then
  label=last-run
  while IFS= read -r line; do
    printf '%s %s\n' "$label" "$line"
    label=recorded
  done <"$public"
fi
