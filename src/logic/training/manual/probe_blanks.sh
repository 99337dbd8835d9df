[ -e "$file" ] || { echo "$file does not exist yet"; exit 1; }
[ -n "$blanks" ] || exit 0
echo "[note] $note"
if [ "$file" != "$starter" ]; then
  echo "[command] $sudo$editor $file"
elif [ "$editor" != nano ]; then
  echo "[command] $editor $name"
fi
echo "$file has $blanks"
exit 1
