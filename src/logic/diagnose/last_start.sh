state=$(systemctl show etcd -p ActiveState --value)
since=$(systemctl show etcd -p InactiveExitTimestampMonotonic --value)
read -r up _ </proc/uptime
[ "$state" != activating ] || echo "starts since $((${up%.*} - since / 1000000)) s"
# The journal of a unit that was stopped tells of the past.
[ "$state" != inactive ] || exit 0
