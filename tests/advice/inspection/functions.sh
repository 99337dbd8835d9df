# `systemctl status` fails for a unit that does not exist, such as the backup timer.
prepare_cluster() {
  set_line backup 'schedule = "daily"'
  quorate up icc-etcd/
}
