# retry COMMAND…: repeats the command while another process has its lock.
retry() {
  for _ in $(seq "$lock_timeout"); do
    say=$("$@" 2>&1)
    status=$?
    printf '%s\n' "$say"
    case $say in *"$lock_message"*) sleep 1 ;; *) return "$status" ;; esac
  done
  return 1
}
