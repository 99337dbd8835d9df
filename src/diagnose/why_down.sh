# Why does etcd not answer? Read-only.
systemctl show etcd -p ActiveState,SubState,Result
ended=$(systemctl show etcd -p InactiveEnterTimestampMonotonic --value)
read -r up _ </proc/uptime
[ "${ended:-0}" = 0 ] || echo "ended=$((${up%.*} - ended / 1000000))"
