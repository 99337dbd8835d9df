for f in "$pin" "$new" "$releases/current" "$releases"/*/"$marker"; do
  [ ! -e "$f" ] || { echo "$f is there"; exit 1; }
done
