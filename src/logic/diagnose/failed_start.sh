timeout 3 journalctl --sync 2>/dev/null
# After a timeout, systemd starts etcd again at once. The new start has not logged the problem yet.
timed_out=
if [ "$(systemctl show etcd -p NRestarts --value)" != 0 ]; then
  timed_out=$(journalctl --boot --since -10s UNIT=etcd.service UNIT_RESULT=timeout -n 1 --quiet -o export |
    sed -n 's/^INVOCATION_ID=//p')
fi
if [ -n "$timed_out" ]; then
  journalctl "_SYSTEMD_INVOCATION_ID=$timed_out" + "INVOCATION_ID=$timed_out" -n 60 --quiet --no-pager -o cat
else
  id=$(systemctl show etcd -p InvocationID --value)
  [ -z "$id" ] || { start_log etcd "$id" -n 60; why_ended etcd "$id"; }
fi
