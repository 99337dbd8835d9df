# shellcheck disable=SC2154 # the caller sets $etcd_unit and $data
# How etcd was started, and how it ended. Sets $pid and $log.
# One answer from systemd: in a restart loop, several would describe different starts.
properties=$(systemctl show "$etcd_unit")
read -r now _ </proc/uptime
property() { printf '%s\n' "$properties" | sed -n "s/^$1=//p"; }
printf '%s\n' "$properties" | sed -En 's/^(Id|LoadState|ActiveState|SubState|Result|FreezerState)=/unit &/p'
pid=$(property MainPID) id=$(property InvocationID) restarts=$(property NRestarts)
ended=$(property InactiveEnterTimestampMonotonic)
[ "${ended:-0}" = 0 ] || echo "ended $((${now%.*} - ended / 1000000))"
if has_no_data "$data"; then echo 'data none'; elif [ ! -d "$data/member/wal" ]; then echo 'data no-log'; fi
df -Pk "$data" 2>/dev/null | awk 'NR == 2 && $4 < 1024 { print "disk full" }'
[ "$pid" = 0 ] || sed -n 's/^State:[[:space:]]*/process /p' "/proc/$pid/status"
# An etcd from a shell, cron or another unit may have the ports.
if [ "$pid" = 0 ] && grep -qsE '^ *[0-9]+: [0-9A-F]+:094[BC] [0-9A-F:]+ 0A' /proc/net/tcp /proc/net/tcp6; then
  ! grep -qsx etcd /proc/[0-9]*/comm || echo 'outside unit'
fi

# What systemd was last asked to do, and the units that keep etcd from running.
job=$(journalctl --boot "UNIT=$etcd_unit" JOB_TYPE=start JOB_TYPE=stop -n 1 --quiet -o export)
echo "$job" | sed -n 's/^JOB_TYPE=/job /p'
for unit in $(property Requires) $(property Requisite) $(property BindsTo); do
  case $(systemctl show -p LoadState,ActiveState -- "$unit") in
    *=active*) ;;
    *=failed*) echo "blocked requires $unit, which has failed" ;;
    *=masked*) echo "blocked requires $unit, which is masked" ;;
    *=not-found*) echo "blocked requires $unit, which does not exist" ;;
    *) case $job in *JOB_RESULT=dependency*) echo "blocked requires $unit, which is not active" ;; esac ;;
  esac
done
for unit in $(property ConflictedBy); do
  ! systemctl is-active --quiet -- "$unit" || echo "blocked conflicts with $unit, which is active"
done

# A stack trace can push systemd's few lines out of the end of the log.
systemd_log() { journalctl "INVOCATION_ID=$1" -n 10 --quiet --no-pager -o cat; }
# The log of this start. If systemd has just restarted etcd, the previous start has the reason.
began=$(property ExecMainStartTimestampMonotonic)
if [ "$(property SubState)" != auto-restart ] && [ "$restarts" != 0 ] && [ $((${now%.*} - began / 1000000)) -lt 10 ]; then
  # RHEL 8's record of an exit has no MESSAGE_ID.
  # A start that times out ends cleanly on SIGTERM, and has only a record of its result.
  previous=$(journalctl --boot "UNIT=$etcd_unit" EXIT_CODE=exited EXIT_CODE=killed EXIT_CODE=dumped \
    + "UNIT=$etcd_unit" UNIT_RESULT=timeout -n 1 -o export | sed -n 's/^INVOCATION_ID=//p')
  if [ -n "$previous" ] && [ -n "$(why_ended "$etcd_unit" "$previous")" ]; then
    id=$previous
  # A start also times out if etcd only waits for a quorum.
  elif [ -n "$previous" ] && [ "$restarts" -gt 1 ] && ! systemd_log "$previous" | grep -q "result 'timeout'"; then
    id=$previous
    echo 'restarts repeatedly'
  fi
fi
log=
if [ -n "$id" ]; then
  log=$(
    why_ended "$etcd_unit" "$id" | sed 's/^/fatal /'
    { systemd_log "$id"; start_log "$etcd_unit" "$id" -n 60; } | cut -c -3000 | sed 's/^/log /'
  )
  printf '%s\n' "$log"
else
  # systemd forgets the last start of a disabled unit once it has stopped.
  journalctl -u "$etcd_unit" -n 60 --quiet --no-pager -o cat 2>/dev/null | cut -c -3000 | sed 's/^/earlier /'
fi
