# An etcd that has lost its address may wait for answers to it. What it has acknowledged is on its disk.
await_exit() {
  [ "$MainPID" = 0 ] || timeout "$stop_timeout" tail -s 0.02 --pid="$MainPID" -f /dev/null || kill -KILL "$MainPID"
}
