# print_values: the node's values that `status` compares. A file that this user cannot read gives no line.
print_values() {
  [ ! -r "$env_file" ] || read_settings "$env_file" | sort | sed 's/^/setting /'
  [ ! -r "$timer" ] || sed -n 's/^OnCalendar=/schedule /p' "$timer"
  [ ! -x "$current_release/etcd" ] || echo "release $(readlink "$current_release")"
  for file in $certificates; do
    if [ -r "$file" ]; then
      echo "file $file $(sha256sum <"$file" | cut -d ' ' -f 1)"
    elif [ -x "${file%/*}" ] && [ ! -e "$file" ]; then
      echo "file $file missing"
    fi
  done
}
