#!/bin/sh
# Boots a machine, and again after each reboot: `supervise.sh FOLDER GROUPS REBOOT SIGNAL RUNNER…`.
# GROUPS lists the cgroup.procs files to join, and REBOOT is the runner's exit status for a reboot.
# SIGTERM shuts the machine down: the runner gets SIGNAL, and this script ends after the runner.
# systemd passes this text as an argument, and would expand a variable in braces.
log=$1/console.log groups=$2 reboot=$3 signal=$4
shift 4
for group in $groups; do echo $$ >"$group"; done

shut_down() {
  # To nspawn, a second SIGTERM means to kill the machine.
  trap '' TERM
  kill -s "$signal" $! && wait
  exit 0
}
trap shut_down TERM

while :; do
  "$@" >>"$log" 2>&1 </dev/null &
  wait $!
  [ $? = "$reboot" ] || exit 0
done
