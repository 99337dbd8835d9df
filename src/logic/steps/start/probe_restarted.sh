age=$(age_in_ticks "$MainPID")
[ $(($(date +%s%N) / 1000000 - age * 10)) -ge "$restart_since_ms" ] ||
  { echo 'this command has not restarted etcd yet'; exit 1; }
