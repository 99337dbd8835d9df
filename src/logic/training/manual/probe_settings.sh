refuse_directory "$target"
[ "$file" = "$target" ] || sudo=
if [ -e "$file" ] && [ -z "$blanks" ]; then
  if ! said=$(read_settings "$file" | compare_settings 'is:        '); then
    first=$(printf '%s\n' "$said" | sed -n 's/^is: *\([A-Z0-9_]*\)=.*/\1/p' | head -n 1)
    number=$(grep -n "^[[:space:]]*${first}[[:space:]]*=" "$file" | tail -n 1 | cut -d : -f 1)
    mistake "$file has wrong lines
$said
[line] $first $number" "nano $file"
  fi
  echo "$file is right, but not in place"
elif [ "$file" = "$target" ]; then
  echo "$target still has blanks"
else
  echo "$target is not written yet"
fi
exit 1
