[ -f "$file" ] && [ "$(stat -Lc %s "$file")" -le "$max_bytes" ] || exit 1
echo "file $(stat -Lc '%U:%G %a %s' "$file") $(sha256sum <"$file")"
base64 -w 3000 "$file"
echo whole
