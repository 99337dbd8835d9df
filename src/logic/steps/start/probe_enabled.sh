state=$(systemctl is-enabled etcd 2>/dev/null)
[ "$state" = enabled ] || { echo "etcd is ${state:-unknown} at boot, should be enabled"; exit 1; }
