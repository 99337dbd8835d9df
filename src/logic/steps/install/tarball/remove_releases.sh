rm -rf "$new" "$pin"
for f in "$releases"/*/"$marker"; do [ ! -e "$f" ] || { rm "$f" && remove_dir "${f%/*}"; }; done
[ ! -d "$releases" ] || rmdir --ignore-fail-on-non-empty "$releases"
