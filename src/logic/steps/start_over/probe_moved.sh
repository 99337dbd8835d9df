for dir; do
  [ ! -e "$dir/member" ] || { echo "$dir/member is there"; exit 1; }
done
for file in "$settings" "$note"; do
  [ ! -e "$file" ] || { echo "$file is there"; exit 1; }
done
