# start_log UNIT INVOCATION_ID OPTION…: prints the journal of one start. systemd's own lines have the
# ID in another field. If etcd has exited before journald reads a line, only its process ID is known.
start_log() (
  id=$2 pid=$(systemctl show "$1" -p ExecMainPID --value)
  shift 2
  journalctl --boot "_SYSTEMD_INVOCATION_ID=$id" + "INVOCATION_ID=$id" + "_PID=$pid" SYSLOG_IDENTIFIER=etcd \
    "$@" --quiet --no-pager -o cat 2>/dev/null
)
