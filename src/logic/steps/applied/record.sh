# print_record PEER_URL…: the text of the record. A setup has no $version, and keeps any that the node has.
print_record() {
  first=$version
  [ -n "$first" ] || read -r first 2>/dev/null <"$state/applied" || first=0
  echo "$first"
  echo "change $change"
  printf 'member %s\n' "$@"
  print_values except="$unrecorded"
}
