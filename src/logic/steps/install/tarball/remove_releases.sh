rm -rf "$new" "$pin"
for f in "$releases"/*/"$marker"; do [ ! -e "$f" ] || { rm "$f" && remove_dir "${f%/*}"; }; done
# A link, a mount point, or a folder with other files stays.
rmdir "$releases" 2>/dev/null || :
