# Prints parts of etcd's database. Read-only, and needs no lock.
print_block() {
  dd if="$db" bs="$block_bytes" skip="$1" count=1 2>/dev/null | base64 -w 3000 | sed "s/^/$1 /"
}

# number_at OFFSET BYTES
number_at() { od -An -j "$1" -N "$2" -t "u$2" "$db" | tr -d ' ' | grep .; }

# Every write moves the root page. It comes with the two meta pages, as it may be gone after a round trip.
print_head() {
  page_bytes=$(number_at 24 4) && first=$(number_at 32 8) && second=$(number_at $((page_bytes + 32)) 8) || return 0
  printed=
  for page in 0 1 "$first" "$second"; do
    block=$((page * page_bytes / block_bytes))
    case "$printed " in *" $block "*) continue ;; esac
    printed="$printed $block"
    print_block "$block"
  done
}
