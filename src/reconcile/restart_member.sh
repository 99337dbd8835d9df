# Guard, switch, prove, roll back. Once begun, this ends by itself even if quorate is killed.
trap '' HUP PIPE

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

alarms() { ctl "$1" alarm list 2>/dev/null | grep -o 'alarm:[A-Z]*' | sort -u; }

# Guard.
end=$(($(date +%s) + health_timeout))
until members=$(ctl "$endpoints" member list 2>/dev/null) && [ -n "$members" ]; do
  [ "$(date +%s)" -lt "$end" ] || { echo 'not restarted: no answer from any member'; exit 1; }
  sleep 1
done
known_alarms=$(alarms "$endpoints")
listed=$(voters | awk -v id="$own_id" '$1 == id "" { print $2 }')
peer=$(voters | awk -v id="$own_id" '$1 == id "" { print $3 }')
all=$(voters | wc -l)

# Keep the restarted member from deposing the leader, unless the user has configured elections.
# The variable stays in systemd's environment only as long as this script runs.
# shellcheck disable=SC2086 # a list of files
if [ -n "$election_setting" ] && [ "$all" -ge 3 ] && ! grep -aqsiE 'pre.vote|tick.advance' $setting_sources; then
  trap 'systemctl unset-environment "$election_setting"' EXIT
  systemctl set-environment "$election_setting"
fi

require_quorum_without "${peer:-nobody}" 'not restarted'
[ -e "$state/new/rehearsed" ] || { echo 'the staged files are gone'; exit 1; }

# Switch. A leader hands over when it is told to stop.
stop "$old_unit"
# shellcheck disable=SC2086 # a list of files
if reason=$({ finish && save $paths && move_data && put new && adopt; } 2>&1) && start etcd "$own_url"; then
  # Prove.
  reason=$(alarms "$own_url" | grep -vxF "$known_alarms") || { finish && rm -r "$state/new"; exit; }
fi

# Roll back.
cause=$reason
if [ -z "$can_roll_back" ]; then
  echo "not rolled back: $cause"
  exit 1
fi
stop etcd
disown_member
[ ! -d "$state/old" ] || put old
move_data_back || { echo "not rolled back: $cause"; exit 1; }
start "$old_unit" "${listed:-$own_url}"
case $?,$upgrades in
  0,*)
    finish
    echo "rolled back: $cause"
    exit 1 ;;
  1,yes)
    # Once the last member has run the new version, the old one cannot start again.
    stop etcd
    put new && start etcd "$own_url" && { finish && rm -r "$state/new"; exit; }
    echo "not rolled back: $cause"
    exit 1 ;;
esac
finish
echo "rolled back, but down: $cause"
exit 1
