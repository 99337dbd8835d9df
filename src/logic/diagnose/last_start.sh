state=$(systemctl show etcd -p ActiveState --value)
since=$(systemctl show etcd -p InactiveExitTimestampMonotonic --value)
read -r up _ </proc/uptime
[ "$state" != activating ] || echo "starts since $((${up%.*} - since / 1000000)) s"
# A member that is ready only complains about peers that the user has yet to start.
[ "$state" != active ] || exit 0
# The journal of a unit that was stopped tells of the past.
[ "$state" != inactive ] || exit 0
# So does the journal of a start that failed before the settings were corrected.
if [ "$state" = failed ]; then
  started=$(date -d "$(systemctl show etcd -p InactiveExitTimestamp --value)" +%s) &&
    [ "$(stat -c %Z /etc/default/etcd)" -gt "$started" ] && exit 0
fi 2>/dev/null
