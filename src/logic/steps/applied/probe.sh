if [ "$(print_record "$@")" != "$(cat "$state/applied" 2>/dev/null)" ] ||
  { [ -n "$version" ] && ! grep -qsx "$replaced" "$state/replaced"; }; then
  echo 'not noted yet'
  exit 1
fi
