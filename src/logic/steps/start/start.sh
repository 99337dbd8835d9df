old=$MainPID
systemctl restart --no-block etcd || exit 1
await_exit
for _ in $(seq 4000); do
  read_unit
  [ "$ActiveState" != failed ] || exit 0
  # An upstream release's unit restarts instead of failing.
  [ -z "$is_release" ] || [ "$SubState" != auto-restart ] || exit 0
  if [ "$MainPID" != "$old" ] && [ "$(readlink "/proc/$MainPID/exe")" -ef "$program" ]; then
    # etcd responds to its peers once it has created its WAL.
    if [ -z "$starts_first" ] || [ -d "$data/member/wal" ]; then exit 0; fi
  fi
  sleep 0.02
done
