systemctl stop etcd
systemctl disable etcd 2>/dev/null
set -e
[ ! -e "$unit" ] || mv -nT "$unit" "$unit.$(date -u +%Y%m%dT%H%M%SZ)"
systemctl daemon-reload
