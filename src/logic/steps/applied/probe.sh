print_noted() { while IFS= read -r line; do printf '%s\n' "$line"; done <"$state/applied"; }

if [ ! -e "$state/applied" ] || [ "$(print_record "$@")" != "$(print_noted)" ] ||
  { [ -n "$version" ] && ! grep -qsx "$replaced" "$state/replaced"; }; then
  echo 'not noted yet'
  exit 1
fi
