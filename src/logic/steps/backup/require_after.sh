# shellcheck disable=SC2154 # the caller sets $after_file and $after_sha256
if [ "$(printf %s "$(cat "$after_file" 2>/dev/null)" | sha256sum)" != "$after_sha256  -" ]; then
  echo "write the command in 'after' to $after_file"
  exit 1
fi
chmod 0600 "$after_file"
