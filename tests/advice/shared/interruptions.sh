# Runs that are held up, interrupted or killed.

# when_held NUMBER SCRIPT ARGUMENT…: runs quorate, and the script once that machine's `hold_start` blocks it.
# $run is quorate's process ID. Returns quorate's exit code.
when_held() {
  number=$1 script=$2
  shift 2
  "$ROOT/tests/advice/bin/quorate" "$@" &
  run=$!
  on "$number" 'timeout 180 sh -c "until [ -e /run/etcd-held ]; do sleep 0.1; done"'
  eval "$script"
  wait $run
}

# kill_when_held NUMBER ARGUMENT…
kill_when_held() {
  number=$1
  shift
  # shellcheck disable=SC2016 # when_held expands it.
  when_held "$number" 'kill -KILL $run' "$@" || test $? = 137
}

# interrupt_first_restart ARGUMENT…: presses Ctrl-C while the first member restarts. All three need `hold_start`.
interrupt_first_restart() {
  "$ROOT/tests/advice/bin/quorate" "$@" &
  run=$!
  until on 1 test -e /run/etcd-held || on 2 test -e /run/etcd-held || on 3 test -e /run/etcd-held; do
    kill -0 $run
    sleep 0.5
  done
  kill -INT $run
  for n in 1 2 3; do on $n rm /run/etcd-hold; done
  wait $run
}

# Kills a restore once a client has written the key "later" to the restored cluster. The second machine needs `hold_start`.
kill_restore_after_write() {
  write='on 1 etcdctl --dial-timeout 30s --command-timeout 30s put later yes'
  when_held 2 "$write || $write; kill -KILL \$run" restore snapshot.db icc-etcd/ || test $? = 137
}

# kill_at TEXT ARGUMENT…: kills quorate when it prints the text. Fails if it has ended by itself.
kill_at() {
  text=$1
  shift
  rm -f output && mkfifo output
  "$ROOT/tests/advice/bin/quorate" "$@" >output 2>&1 &
  { grep -m 1 -F "$text" && kill -KILL $!; } <output
  wait $! || test $? = 137
}
