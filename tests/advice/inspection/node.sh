# interruptible COMMAND: runs it in a terminal, and also succeeds if it is still running after two seconds.
# `systemctl status` exits with 3 for a service that waits for its timer.
interruptible() {
  TERM=xterm PAGER=cat timeout 2 script -qec "$1" /dev/null </dev/zero >/tmp/output || status=$?
  case "${status:-0} $1" in '0 '* | '124 '* | '3 systemctl status'*) ;; *) cat /tmp/output && return "$status" ;; esac
}
