# One run of quorate at a time changes this machine. Its lock goes with its connection.
exec 9>>"$lock"
if ! flock -n 9; then
  read -r run holder shell login began who <"$lock" || :
  wait=0
  if [ "$run" = "$own_run" ]; then
    [ "$shell" = $$ ] && exit 0
    # This run holds the lock through a lost connection. Kill that shell, so that its queued scripts never run.
    kill -9 "$shell" 2>/dev/null
  fi
  if [ -n "$shell" ] && { [ "$run" = "$own_run" ] || [ ! -d "/proc/$shell" ]; }; then
    kill -9 "$holder" 2>/dev/null
    wait=5
  fi
  if ! flock -w "$wait" 9; then
    [ -d "/proc/${login:-none}" ] && state=works || state=ends
    # Name the outermost program that an interrupted run's shell still waits for.
    [ "$state" = works ] || grep -shE '^(Name|P?Pid):' /proc/[0-9]*/status | awk -v shell="${shell:-none}" '
      $1 == "Name:" { last = $2 }
      $1 == "Pid:" { name[pid = $2] = last }
      $1 == "PPid:" { parent[pid] = $2 }
      END {
        for (pid in name) {
          program = ""
          for (at = pid; at != shell && at in parent; at = parent[at])
            if (name[at] !~ /^(sh|dash|bash|sleep)$/) program = name[at]
          if (at == shell && program != "") { print "busy", program; exit }
        }
      }'
    echo "$state ${run:-0} $(($(date +%s) - ${began:-$(date +%s)})) $who"
    exit 1
  fi
fi

# The SSH server's process for this connection ends with the connection, the shell perhaps later.
login=$$
until [ "$login" -le 1 ]; do
  read -r name <"/proc/$login/comm"
  case $name in sshd* | dropbear*) break ;; esac
  # The state and the parent follow the name. A process that has just ended has no such file.
  read -r status <"/proc/$login/stat" || status=') Z 1'
  status=${status##*) ? }
  login=${status%% *}
done
[ "$login" -gt 1 ] || login=$$

# Release the lock if the client goes silent: sshd may not notice a dead connection for hours.
(
  quiet=0 before=
  while sleep 5 9>&-; do
    read -r now <"/proc/$$/stat" || exit
    if [ "$now" != "$before" ]; then
      quiet=0 before=$now
    elif [ $((quiet += 5)) -ge "$idle_timeout" ]; then
      grep -qs "^PPid:[[:space:]]*$$\$" /proc/[0-9]*/status || { kill -9 $$; exit; }
      quiet=0
    fi
  done
) </dev/null >/dev/null 2>&1 &
echo "$own_run" $! $$ "$login" "$(date +%s)" "$own_identity" >"$lock"
