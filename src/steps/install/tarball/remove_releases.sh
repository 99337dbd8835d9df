rm -rf "$new" "$pin"
for f in "$releases"/*/"$marker"; do [ ! -e "$f" ] || rm -r "${f%/*}"; done
[ ! -d "$releases" ] || rmdir --ignore-fail-on-non-empty "$releases"
