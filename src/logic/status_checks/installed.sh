# Describes the files that any user can read.
print_values
if [ -r "$env_file" ]; then
  sed -n "s/^$key_list/listed/p; s/^$kept_list/kept/p; s/^$defaults/defaults/p" "$env_file"
  # The first such line counts, so this one stands for a file without a list.
  echo listed
fi
sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/s/^/pem /p' "$certificate" 2>/dev/null || :
