if [ -e "$file" ] && [ -z "$blanks" ]; then
  said=$(read_settings "$file" | compare_settings 'is:        ') || mistake "$file has wrong lines
$said" "nano $file"
  echo "$file is right, but not in place"
elif [ "$file" = "$target" ]; then
  echo "$target still has blanks"
else
  echo "$target is not written yet"
fi
exit 1
