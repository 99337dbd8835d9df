[ -e "$file" ] || { echo "$file does not exist yet"; exit 1; }
blanks=$(grep -o '__[A-Z]*__' "$file" | sort -u | paste -sd ' ')
[ -z "$blanks" ] || { echo "etcd.default has $blanks"; exit 1; }
read_settings "$file" | compare_settings 'is:        '
