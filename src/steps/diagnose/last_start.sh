state=$(systemctl show etcd -p ActiveState --value)
since=$(systemctl show etcd -p InactiveExitTimestampMonotonic --value)
read -r up _ </proc/uptime
[ "$state" != activating ] || echo "starts since $((${up%.*} - since / 1000000)) s"
id=$(systemctl show etcd -p InvocationID --value)
[ -z "$id" ] || journalctl "_SYSTEMD_INVOCATION_ID=$id" -n 60 --no-pager -o cat 2>/dev/null
