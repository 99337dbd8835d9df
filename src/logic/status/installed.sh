# Describes the files that any user can read. A file that this user cannot read gives no line.
if [ -r "$env_file" ]; then
  keys=$(sed -n "s/^$key_list//p" "$env_file")
  echo "listed $keys"
  read_settings "$env_file" | sed 's/^/setting /'
fi
sed -n 's/^OnCalendar=/schedule /p' "$timer" 2>/dev/null || :
for file; do
  if [ -r "$file" ]; then
    echo "file $file $(sha256sum <"$file" | cut -d ' ' -f 1)"
  elif [ -x "${file%/*}" ] && [ ! -e "$file" ]; then
    echo "file $file missing"
  fi
done
