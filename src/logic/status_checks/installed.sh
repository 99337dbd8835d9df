# Describes the files that any user can read.
print_values comments="^($key_list|$kept_list|$defaults)"
# The first such line counts, so this one stands for a file without a list.
[ ! -r "$env_file" ] || echo "$key_list"
# The file may contain a key too.
is_inside=
[ ! -r "$certificate" ] || while IFS= read -r line || [ -n "$line" ]; do
  case $line in *'BEGIN CERTIFICATE'*) is_inside=yes ;; esac
  [ -z "$is_inside" ] || printf 'pem %s\n' "$line"
  case $line in *'END CERTIFICATE'*) is_inside= ;; esac
done <"$certificate"
