# shellcheck disable=SC2154 # the caller sets $dir, $db and $file
require_space "$dir" "$(stat -L -c %s "$db")"
# A copy is consistent only if no write falls into it. At the latest, that is so once etcd has exited.
attempts=0
until output=$(copy_database "$file" 2>&1); do
  attempts=$((attempts + 1))
  [ "$attempts" -lt 200 ] || fail "$output"
  sleep 0.2
done
