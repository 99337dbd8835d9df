# Replaces the placeholder of a setting with the value in $secret_file. Only the shell sees that value.
set -e
value=$(grep -s . "$secret_file") || { echo "write the value of $flag to $secret_file"; exit 1; }
temp=$settings.new.$$
while IFS= read -r line; do
  [ "$line" != "$placeholder" ] || line="${line%%=*}=\"$value\""
  printf '%s\n' "$line"
done <"$settings" >"$temp"
chmod 0600 "$temp"
put_in_place "$temp" "$settings"
