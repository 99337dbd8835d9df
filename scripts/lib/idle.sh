# shellcheck shell=bash
# Work that the gate does whenever a core is free. The caller runs `stop_background` when it exits.

# Runs a command in the background, at the lowest priority. Its process ID is in $background.
when_idle() {
  set -m
  { chrt --idle --pid 0 "$BASHPID" && "$@"; } &
  background=$!
  set +m
}

stop_background() {
  local job
  for job in $(jobs -p); do kill -- -"$job" 2>/dev/null || true; done
}
