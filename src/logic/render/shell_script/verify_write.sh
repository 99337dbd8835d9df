. /etc/profile.d/etcdctl.sh
value=$(date +%s)-$$
ETCDCTL_ENDPOINTS=$writer etcdctl put quorate/proof "$value" || exit 1
read=$(ETCDCTL_ENDPOINTS=$reader etcdctl get quorate/proof --print-value-only) || exit 1
[ "$read" = "$value" ] || { echo "wrote $value, read $read"; exit 1; }
