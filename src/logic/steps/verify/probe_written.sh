. /etc/profile.d/etcdctl.sh
value=$(etcdctl get "$key" --print-value-only) || exit 1
[ -n "$value" ] || { echo "$key is not set yet"; exit 1; }
