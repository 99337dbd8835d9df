# await_restart: an etcd that waits for a quorum runs into its unit's start timeout, and systemd starts it
# again after a pause. It is not stopped, so this waits up to 15 s for its next process. Fails if there is no such pause.
await_restart() (
  is_paused() {
    systemctl show '*etcd*.service' -p ActiveState,Result 2>/dev/null |
      awk -v RS= '/Result=timeout/ && /activating/ { found = 1 } END { exit !found }'
  }
  is_paused || exit 1
  end=$(($(date +%s) + 15))
  while is_paused && [ "$(date +%s)" -lt "$end" ]; do sleep 0.2; done
)
