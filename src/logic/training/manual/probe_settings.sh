refuse_directory "$target"
[ "$file" = "$target" ] || sudo=
if [ -e "$file" ] && [ -z "$blanks" ]; then
  if ! said=$(read_settings "$file" | compare_settings 'is:        '); then
    mistake "$file has wrong lines
$said" "nano $file"
  fi
  echo "$file is right, but not in place"
elif [ "$file" = "$target" ]; then
  echo "$target still has blanks"
else
  echo "$target is not written yet"
fi
exit 1
