#!/bin/sh
# Runs apt-get on this computer, as root: `apt.sh update`, or `apt.sh install|satisfy ARGUMENT…`.
# Waits while apt is busy, and continues without a package source that is dead.
# Standard output has only lines for the user, and standard error has apt's own.
#
# quorate runs this text too. The file is here because the container's image is built from this folder alone.
set -eu
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 LC_ALL=C
patience_minutes=15
deadline=''
errors=$(mktemp)
trap 'rm -f "$errors"' EXIT
trap 'exit 130' INT TERM HUP

# `DPkg::Lock::Timeout` would wait for only one of apt's three locks, and not for those of its lists and downloads.
apt_get() {
  while :; do
    status=0
    apt-get -q -y "$@" </dev/null >&2 2>"$errors" || status=$?
    if [ $status = 0 ] || ! grep -q 'Could not get lock' "$errors"; then break; fi
    wait_for_apt
  done
  cat "$errors" >&2
  return "$status"
}

wait_for_apt() {
  if [ -z "$deadline" ]; then
    deadline=$(($(date +%s) + patience_minutes * 60))
    holder=$(sed -n 's/.*It is held by \(process [0-9]* ([[:alnum:]._-]*)\).*/\1/p' "$errors")
    echo "Waiting up to $patience_minutes minutes for apt, which is in use by ${holder:-another program}"
  elif [ "$(date +%s)" -ge "$deadline" ]; then
    cat "$errors" >&2
    echo "apt is still busy after $patience_minutes minutes; try again when the other program has finished" >&2
    exit 100
  fi
  sleep 2
  # Nothing is installed for a caller that has been canceled meanwhile.
  [ $PPID = 0 ] || kill -0 $PPID || exit 130
}

update() { apt_get update || echo 'apt could not update every package source; continuing with the others'; }

if [ "$1" = update ]; then
  update
elif ! apt_get --no-install-recommends "$@"; then
  # Missing or old package lists cause most failures.
  update
  apt_get --no-install-recommends "$@"
fi
