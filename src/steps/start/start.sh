systemctl reset-failed etcd 2>/dev/null
@READ_UNIT@
@RESTART_IF_SERVING@
old=$MainPID
systemctl restart --no-block etcd || exit 1
@AWAIT_OLD_PROCESS@
for try in $(seq 4000); do
  @READ_UNIT@
@NOT_FAILED@ || exit 0
  [ "$MainPID" != "$old" ] && @IS_RUNNING@ && exit 0
  sleep 0.02
done
