#!/bin/sh
# Prints what keeps practice machines from running here: `obstacles.sh root|rootless`. Each line is
# `label|problem|remedy`. Changes nothing, and needs no privileges. quorate runs this text;
# scripts/try runs the file before quorate is compiled.
set -u
export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
ask='ask an administrator'

report() { printf '%s|%s|%s\n' "$1" "$2" "$3"; }
setting() { cat "/proc/sys/$1" 2>/dev/null; }

# Runs a command, and keeps the first line of its output in $error.
attempt() {
  error=$("$@" 2>&1 </dev/null) && return
  error=$(printf '%s\n' "$error" | head -n 1)
  return 1
}

in_container() {
  report container "$1" 'use a computer or a virtual machine, not a container'
}

cgroups_are() { findmnt -n -l -t cgroup2 -o VFS-OPTIONS | grep -q "^$1"; }

with_root() {
  # Bits 12 and 21 are CAP_NET_ADMIN and CAP_SYS_ADMIN. Not even sudo can exceed the bounding set.
  bounds=0x$(sed -n 's/^CapBnd:[[:space:]]*//p' /proc/self/status)
  if [ $((bounds >> 12 & bounds >> 21 & 1)) = 0 ]; then
    in_container 'even root cannot mount disks or create networks here'
  elif [ "$(id -u)" = 0 ] && ! attempt unshare --mount --net --pid --fork --mount-proc true; then
    in_container "even root cannot create namespaces here ($error)"
  elif [ ! -d /run/systemd/system ] && cgroups_are ro && ! cgroups_are rw; then
    in_container 'the cgroups are read-only here'
  fi
}

# unshare maps the user's first range. A machine's users go up to 65534, nobody.
has_ids() {
  awk -F: -v user="$user" -v uid="$(id -u)" '
    $1 == user || $1 == uid { count = $3; exit }
    END { exit count < 65535 }' "$1" 2>/dev/null
}

subordinate_ids() {
  has_ids /etc/subuid && has_ids /etc/subgid && return
  range=$(cat /etc/subuid /etc/subgid 2>/dev/null | awk -F: '
    BEGIN { first = 100000 }
    $2 + $3 > first { first = $2 + $3 }
    END { printf "%.0f-%.0f", first, first + 65535 }')
  report 'user IDs' 'you need 65536 IDs in /etc/subuid and /etc/subgid' \
    "$ask to run: usermod --add-subuids $range --add-subgids $range $user"
  return 1
}

user_namespaces() {
  attempt unshare --map-root-user --mount true && return
  off='user namespaces are switched off'
  if [ "$(setting user/max_user_namespaces)" = 0 ]; then
    report namespaces "$off" "$ask to run: sysctl user.max_user_namespaces=10000"
  elif [ "$(setting kernel/unprivileged_userns_clone)" = 0 ]; then
    report namespaces "$off" "$ask to run: sysctl kernel.unprivileged_userns_clone=1"
  elif [ "$(setting kernel/apparmor_restrict_unprivileged_userns)" = 1 ]; then
    report namespaces 'AppArmor restricts user namespaces' \
      "$ask to run: sysctl kernel.apparmor_restrict_unprivileged_userns=0"
  else
    in_container "user namespaces are not allowed here ($error)"
  fi
  return 1
}

in_namespaces() {
  attempt unshare --map-root-user --map-auto --mount --net --pid --fork --cgroup sh -ec "$1"
}

# Tries what a machine does when it boots.
kernel_features() {
  if ! unshare --help | grep -q -e --map-auto; then
    report packages 'util-linux is older than 2.38' \
      'use Debian 12, Ubuntu 24.04 or newer, or ask an administrator for sudo'
  elif ! in_namespaces true; then
    report 'user IDs' "your subordinate IDs cannot be mapped ($error)" \
      "$ask to check /etc/subuid and newuidmap; a container may not allow them"
  elif ! in_namespaces 'mount -t proc proc /proc; mount -t sysfs -o ro sysfs /sys'; then
    in_container 'a machine cannot mount its own /proc and /sys here'
  elif ! in_namespaces 'ip link add type bridge; ip link add type veth'; then
    report network "the machines' network cannot be created ($error)" \
      "$ask to run: modprobe -a bridge veth"
  elif ! in_namespaces 'mount -t tmpfs tmpfs /sys; cd /sys; mkdir lower upper work
    mount -t overlay -o userxattr,lowerdir=lower,upperdir=upper,workdir=work overlay lower'; then
    report overlay 'the kernel does not allow overlayfs without root' \
      "$ask for Linux 5.11 or newer, or for sudo"
  fi
}

# A machine's systemd needs a cgroup to manage: a new one from the user's systemd instance, or the
# current one if it is the user's.
delegated_cgroup() {
  if [ -S "${XDG_RUNTIME_DIR:-}/systemd/private" ]; then
    attempt systemd-run --user --scope --quiet --collect --property=Delegate=yes true ||
      report cgroup "your systemd instance gives you no cgroup ($error)" \
        "log in again, or $ask to install dbus-user-session"
    return
  fi
  group=$(findmnt -n -f -t cgroup2 -o TARGET)$(sed -n 's/^0:://p' /proc/self/cgroup)
  [ -w "$group" ] && [ -w "$group/cgroup.procs" ] && return
  report cgroup 'this login has no systemd user instance, so no cgroup' \
    "log in directly, not with su, or $ask to install libpam-systemd"
}

rootless() {
  user=$(id -un 2>/dev/null) || user=$(id -u)
  # Nothing else matters without user namespaces.
  user_namespaces || return 0
  # The callers report missing packages.
  if subordinate_ids && command -v newuidmap >/dev/null && command -v ip >/dev/null; then
    kernel_features
  fi
  delegated_cgroup
}

case ${1:-} in
  root) with_root ;;
  rootless) rootless ;;
  *) echo 'usage: obstacles.sh root|rootless' >&2; exit 2 ;;
esac
exit 0
