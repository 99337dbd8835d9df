#!/bin/sh
# Sets up the etcd cluster @CLUSTER@:
@MEMBERS@
#
# Run it on a computer that has the certificate's key and can reach the machines with ssh:
#
#   sh THIS_FILE
#
# It checks each task first, runs it only if needed, and checks it again, so a second run changes
# nothing. Nothing is deleted. This file contains no secrets: keys and passwords are read from their
# files when they are sent.
#
# For @BASIS@.
# If a machine is different, the script stops. Then create a new one: quorate plan --live --as sh
#
# Exit code 0: the cluster works. 1: not finished; run it again to continue. 130: stopped.
set -u
export LC_ALL=C
umask 077
trap 'echo "stopped; commands that are already running will finish" >&2; exit 130' HUP INT TERM

# on NODE: runs the script on standard input there, as root. Named pipes keep the key out of sudo's I/O log.
on() {
  IFS= read -r sh @ROOT_SHELL@
  case $1 in
@LOGINS@
  esac
}

# key FILE BYTES: prints the file, with a newline at its end.
key() {
  [ "$(awk 1 <"$1" | wc -c)" -eq "$2" ] || { echo "$1 has changed since this script was created" >&2; return 1; }
  awk 1 <"$1"
}

frame() {
  cat @FRAME@
}

# run STEP NODE: the commands are sent inside a function, so nothing runs if the connection breaks.
filter='cat'
run() {
  { printf 'node=%s\n' "$2" && frame && echo 'all() {' && "$1" "$2" && printf '}\nall\n'; } | $filter | on "$2"
  status=$?
  [ "$status" -ne 255 ] || echo "$2: $1 FAILED, no connection"
  return "$status"
}

# step STEP: in parallel, on all nodes that have not failed.
left='@NODES@'
failed=
step() {
  running=
  for node in $left; do
    run "$1" "$node" &
    running="$running $node:$!"
  done
  left=
  for job in $running; do
    if wait "${job#*:}"; then left="$left ${job%:*}"; else failed="$failed ${job%:*}"; fi
  done
}

# barrier WHAT: continues only if no node has failed.
barrier() {
  [ -z "$failed" ] || { echo "stopped before $1: failed on$failed. Fix that, then run this script again." >&2; exit 1; }
}
