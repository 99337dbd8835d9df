restart='systemctl restart --no-block etcd'
! package_etcd_runs ||
  mistake "The package's own etcd still runs, without your settings. Restart it: a start does nothing to a running service." "$restart"
probe && exit 0
[ "$(systemctl show etcd -p MainPID --value)" = 0 ] || echo "[command] $sudo$restart"
exit 1
