# print_values [OPTION…]: the node's values that `status` compares. A file that this user cannot read gives no line.
# The options are those of read_settings.
print_values() {
  [ ! -r "$env_file" ] || read_settings "$env_file" prefix='setting ' "$@"
  [ ! -r "$timer" ] || sed -n 's/^OnCalendar=/schedule /p' "$timer"
  [ ! -x "$current_release/etcd" ] || echo "release $(readlink "$current_release")"
  for file in $certificates; do
    if [ -r "$file" ]; then
      sum=$(sha256sum <"$file")
      echo "file $file ${sum%% *}"
    elif [ -x "${file%/*}" ] && [ ! -e "$file" ]; then
      echo "file $file missing"
    fi
  done
}
