# await_wal: returns once etcd has created its WAL or has ended, or after ten seconds. bash can pause
# without a program, by reading from a coprocess that prints nothing. It ends when bash does.
await_wal() {
  # shellcheck disable=SC2016 # bash expands them
  bash -c 'coproc read -r _
    for _ in {1..1000}; do [ ! -d "$1" ] && [ -e "/proc/$0/exe" ] || break; read -rt 0.01 -u "$COPROC"; done' \
    "$MainPID" "$data/member/wal"
}

old=$MainPID
systemctl restart --no-block etcd || exit 1
await_exit
read -r began _ </proc/uptime
while read -r now _ </proc/uptime && [ $((${now%.*} - ${began%.*})) -lt 100 ]; do
  read_unit
  [ "$ActiveState" != failed ] || exit 0
  # An upstream release's unit restarts instead of failing.
  [ -z "$is_release" ] || [ "$SubState" != auto-restart ] || exit 0
  if [ "$MainPID" != "$old" ] && [ "/proc/$MainPID/exe" -ef "$program" ]; then
    [ -n "$starts_first" ] || exit 0
    # etcd responds to its peers once it has created its WAL.
    await_wal
    [ ! -d "$data/member/wal" ] || exit 0
  fi
  sleep 0.02
done
