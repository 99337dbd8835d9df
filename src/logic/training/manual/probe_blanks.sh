[ -e "$file" ] || { echo "$file does not exist yet"; exit 1; }
[ -n "$blanks" ] || exit 0
[ "$file" = "$starter" ] || mistake "$file has $blanks" "$fill $file"
echo "$file has $blanks"
exit 1
