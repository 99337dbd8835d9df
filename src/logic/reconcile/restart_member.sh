# Guard, switch, prove, roll back. Once begun, this ends by itself even if quorate is killed.
trap '' HUP PIPE

alarms() { ctl "$1" alarm list 2>/dev/null | grep -o 'alarm:[A-Z]*' | sort -u; }

# Guard.
end=$(($(date +%s) + health_timeout))
until members=$(ctl "$endpoints" member list 2>/dev/null) && [ -n "$members" ]; do
  [ "$(date +%s)" -lt "$end" ] || { echo 'not restarted: no answer from any member'; exit 1; }
  sleep 1
done
known_alarms=$(alarms "$endpoints")
listed=$(url_of "$own_id")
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
if reason=$({ finish && save $paths && release_member && move_data && put new && adopt; } 2>&1) && start etcd "$own_url"; then
  # Prove.
  reason=$(alarms "$own_url" | grep -vxF "$known_alarms") || { link_programs; finish && rm -r "$state/new"; exit; }
fi

# Roll back.
cause=$reason
if [ -z "$can_roll_back" ]; then
  echo "not rolled back: $cause"
  exit 1
fi
stop etcd
# Until the old unit's data is back, no etcd may start at boot.
hold_member
[ ! -d "$state/old" ] || put old
{ move_data_back && disown_member; } || { echo "not rolled back: $cause"; exit 1; }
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
