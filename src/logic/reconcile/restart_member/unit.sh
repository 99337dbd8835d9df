# stop UNIT
stop() {
  MainPID=$(systemctl show "$1" -p MainPID --value)
  systemctl stop --no-block "$1"
  await_exit
  systemctl stop "$1"
}

ActiveState='' SubState='' InvocationID=''
# start UNIT URL: waits until the member answers a consistent read. Otherwise, sets $reason.
start() {
  systemctl reset-failed "$1" 2>/dev/null
  before=$(systemctl show "$1" -p InvocationID --value)
  reason=$(systemctl start --no-block "$1" 2>&1) || return 1
  limit=$((30 + $(du -sm "$data/member/snap" | cut -f 1) / 10))
  end=$(($(date +%s) + limit)) invocation=''
  while [ "$(date +%s)" -lt "$end" ]; do
    sleep 0.1
    eval "$(systemctl show "$1" -p ActiveState,SubState,InvocationID)"
    [ "$InvocationID" != "$before" ] || continue
    invocation=${invocation:-$InvocationID}
    case "$ActiveState $SubState $InvocationID" in
      "active running $invocation") serves "$2" && return ;;
      "activating start"*" $invocation") ;;
      *)
        reason=$(why_ended "$1" "$invocation")
        reason=${reason:-$(journalctl INVOCATION_ID="$invocation" --no-pager -o cat | grep -m 1 -i 'exited\|failed')}
        return 1 ;;
    esac
  done
  reason="it did not answer a consistent read within $limit s"
  return 2
}

# A learner answers no reads.
serves() {
  if [ -n "$listed" ]; then answers "$1"; else ctl "$1" endpoint status >/dev/null 2>&1; fi
}
