set -e
if [ -d "$data" ] && [ "$(stat -L -c %U "$data")" != etcd ]; then
  # shellcheck disable=SC2010 # the names are only shown
  others=$(ls -A "$data/" | grep -vxE "$allowed" | head -n 3 | paste -sd ' ')
  [ -z "$others" ] || { echo "$data contains other files ($others). Use $data/etcd"; exit 1; }
fi
