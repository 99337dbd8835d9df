# shellcheck disable=SC2154 # the caller sets $file and $sha256
# With a new date, etcd would seem to run with an older file.
if [ "$(sha256sum 2>/dev/null <"$file")" = "$sha256  -" ]; then
  chown root:root "$file" && chmod 0644 "$file"
  exit
fi
