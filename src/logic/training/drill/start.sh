systemctl reset-failed etcd 2>/dev/null
systemctl start --no-block etcd || exit 1
systemctl stop quorate-drill.timer 2>/dev/null
systemctl start etcd
