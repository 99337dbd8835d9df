# Describes the files that any user can read.
print_values
if [ -r "$env_file" ]; then
  echo "listed $(sed -n "s/^$key_list//p" "$env_file")"
  sed -n "s/^$kept_list/kept/p; s/^$defaults/defaults/p" "$env_file"
fi
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/pem /p' "$certificate" 2>/dev/null || :
