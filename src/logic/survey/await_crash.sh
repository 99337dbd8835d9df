# await_crash: an etcd that keeps crashing has a process for a moment, and only then shows why it
# fails. Waits until that process has ended, or is five seconds old. Fails if there is none.
await_crash() (
  pid=$(systemctl show etcd -p MainPID,NRestarts,ActiveState | awk -F = '{ unit[$1] = $2 }
    END { if (unit["NRestarts"] && unit["MainPID"] && unit["ActiveState"] == "activating") print unit["MainPID"] }' |
    grep .) || exit 1
  while age=$(age_in_ticks "$pid") && [ "$age" -lt 500 ]; do sleep 0.1; done
)
