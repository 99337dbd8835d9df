# print_record PEER_URL…: the text of the record. A setup has no $version, and keeps any that the node has.
print_record() {
  if [ -n "$version" ]; then echo "$version"; else head -n 1 "$state/applied" 2>/dev/null || echo 0; fi
  echo "change $change"
  printf 'member %s\n' "$@"
  print_values | sed -E "/^setting [^=]*($unrecorded)/d"
}
