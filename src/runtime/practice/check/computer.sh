#!/bin/sh
# Checks whether practice machines can run here: `computer.sh KIND FOLDER RELEASE MACHINES SUBNET CONFLICT`.
# KIND is `root`, `rootless`, or `namespace` inside the user namespace. MACHINES is how many have to boot, and
# CONFLICT is what conflict.sh has printed. Each line is `label|message|remedy`; a check that passes has no
# remedy. Changes nothing, and needs no privileges. quorate runs this text; scripts/try runs the file before
# quorate is compiled.
set -u
export LC_ALL=C
PATH=$PATH:/usr/sbin:/sbin
kind=$1 dir=$2 release=$3 machines=$4 subnet=$5 conflict=$6
ask='ask an administrator'
own_folder='use a folder of yours on a local disk, such as --dir /var/tmp/my-practice'

report() { printf '%s|%s|%s\n' "$1" "$2" "$3"; }
pass() { report "$1" "$2" ''; }
is_built() { [ -d "$dir/image/$release" ]; }
setting() { cat "/proc/sys/$1" 2>/dev/null; }

# Runs a command, and keeps the first line of its output in $error.
attempt() {
  error=$("$@" 2>&1 </dev/null) && return
  error=$(printf '%s\n' "$error" | head -n 1)
  return 1
}

in_container() {
  report container "$1" 'run scripts/try on a computer or a virtual machine, not a container'
}

cgroups_are() { findmnt -n -l -t cgroup2 -o VFS-OPTIONS | grep -q "^$1"; }

# A cgroup hierarchy of which only a part is mounted has other paths than /proc/self/cgroup says.
shares_cgroups() { findmnt -n -l -t cgroup,cgroup2 -o FSROOT | grep -qvx /; }

# The initial one has a fixed number, PROC_USER_INIT_INO. A kernel without user namespaces lacks the link.
is_user_namespace() { readlink /proc/self/ns/user | grep -qv 4026531837; }

with_root() {
  # Bits 12 and 21 are CAP_NET_ADMIN and CAP_SYS_ADMIN. Not even sudo can exceed the bounding set.
  bounds=0x$(sed -n 's/^CapBnd:[[:space:]]*//p' /proc/self/status)
  if [ $((bounds >> 12 & bounds >> 21 & 1)) = 0 ]; then
    in_container 'even root cannot mount disks or create networks here'
  elif is_user_namespace; then
    in_container 'root is only the root of a user namespace here, as with a rootless engine'
  elif [ "$(id -u)" = 0 ] && ! attempt unshare --mount --net --pid --fork --mount-proc true; then
    in_container "even root cannot create namespaces here ($error)"
  elif [ ! -d /run/systemd/system ] && cgroups_are ro && ! cgroups_are rw; then
    in_container 'the cgroups are read-only here'
  elif [ ! -d /run/systemd/system ] && shares_cgroups; then
    report container "this container shares its host's cgroup namespace" 'start it with --cgroupns=private'
  fi
}

# systemd-nspawn derives the machines' MAC addresses from it. Installing systemd creates one.
machine_id() {
  if command -v systemd-machine-id-setup >/dev/null && ! grep -qs '^[0-9a-f]\{32\}$' /etc/machine-id; then
    report 'machine ID' 'this computer has none in /etc/machine-id' 'as root, run: systemd-machine-id-setup'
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

# The nearest folder that exists.
parent=$dir
while [ ! -e "$parent" ]; do parent=$(dirname "$parent"); done

# An image and five machines with etcd need 900 MB.
disk_space() {
  if ! blocks=$(stat -f -c '%a * %S' "$parent" 2>/dev/null); then
    report disk "cannot check $dir" 'use another folder, such as --dir /srv/quorate'
    return
  fi
  # shellcheck disable=SC2004 # an expression, not a number
  free=$(($blocks / 1000000)) needed=900
  if is_built; then needed=450; fi
  if [ $free -lt 10000 ]; then available="$free MB"; else available="$((free / 1000)) GB"; fi
  message="needs $needed MB; $available free in $dir"
  if [ $free -ge $needed ]; then
    pass disk "$message"
  else
    report disk "$message" 'free some space, or use a folder on another disk: --dir'
  fi
}

# An overlay's upper layer needs whiteouts, d_type and trusted attributes (kernel, filesystems/overlayfs.rst).
# The numbers are those of statfs(2).
file_system() {
  case $(stat -f -c %t "$parent" 2>/dev/null) in
    6969) name=NFS ;;
    794c7630) name='an overlay file system (a container?)' ;;
    ff534d42 | fe534d42 | 517b) name='a Windows share' ;;
    1021997) name="a folder shared by the virtual machine's host (9p)" ;;
    65735546) name='a FUSE file system' ;;
    4d44) name=FAT ;;
    *) pass folder "$dir can be used for the machines' disks"; return ;;
  esac
  remedy=$own_folder
  [ "$kind" != root ] || remedy='use a folder on a local disk, or on a volume: --dir'
  report folder "$dir is on $name, which does not work for the machines' disks" "$remedy"
}

kernel_has() { grep -q "[[:space:]]$1\$" /proc/filesystems; }

kernel() {
  if kernel_has overlay || grep -qs '/overlay\.ko' "/lib/modules/$(uname -r)/modules.dep"; then
    pass overlay 'the kernel supports overlayfs'
  else
    report overlay 'the kernel does not support overlayfs' \
      "boot a kernel with CONFIG_OVERLAY_FS, such as Debian's or Ubuntu's"
  fi
  if kernel_has cgroup2; then
    pass groups 'the kernel supports cgroup v2'
  else
    report groups 'the kernel does not support cgroup v2' "boot kernel 4.5 or later, such as Debian's or Ubuntu's"
  fi
}

# systemd and its services use seven inotify instances per machine, and fail to start without them. All
# count against the user who starts them, whose default limit is 128 (inotify(7)).
inotify() {
  limit=$(setting fs/inotify/max_user_instances) || { pass watches 'no limit in this kernel'; return; }
  used=$(find /proc/[0-9]*/fd -lname anon_inode:inotify 2>/dev/null | wc -l)
  needed=$((machines * 7)) free=$((limit > used ? limit - used : 0))
  if [ $free -ge $needed ]; then
    pass watches "needs $needed inotify instances; $free are free"
  else
    report watches "$machines machines need $needed inotify instances; only $free of $limit are free" \
      "as root, run: sysctl fs.inotify.max_user_instances=$(((used + needed) * 2))"
  fi
}

addresses() {
  case $conflict in
    '') pass addresses "$subnet/24 is free" ;;
    qrt-*)
      report addresses "$subnet/24 belongs to practice machines in another folder" \
        'to use those, add their --dir; for a new set, give a new --dir and --subnet'
      ;;
    *) report addresses "$subnet/24 is already in use on $conflict" 'use another network, such as --subnet 10.99.30.0' ;;
  esac
}

accept_rule='-i qrt-+ -o qrt-+ -j ACCEPT'

# The first rule that covers all of the machines' traffic decides, or else the policy. Rules that cannot be
# read pass: either the program is not installed, or the caller is not root.
drops_forwarded() {
  "$1" -S FORWARD 2>/dev/null | awk -v accept="-A FORWARD $accept_rule" '
    /^-P FORWARD DROP/ { drops = 1 }
    $0 == accept || /^-A FORWARD -j ACCEPT$/ { drops = 0; exit }
    /^-A FORWARD -j (DROP|REJECT)( |$)/ { drops = 1; exit }
    END { exit !drops }'
}

# The kernel applies the rules of both backends, but `iptables` shows only those of one.
iptables_backends() {
  echo iptables-nft
  # Listing the legacy table would create it.
  if grep -qsx filter /proc/net/ip_tables_names; then echo iptables-legacy; fi
}

# Docker and ufw set FORWARD to DROP, and br_netfilter applies that even inside one bridge.
firewall() {
  backends='' is_blocked=''
  [ "$(setting net/bridge/bridge-nf-call-iptables)" != 1 ] || backends=$(iptables_backends)
  for backend in $backends; do
    drops_forwarded "$backend" || continue
    is_blocked=yes
    report firewall "this computer's firewall (FORWARD in $backend) blocks traffic between the machines" \
      "as root, run: $backend -I FORWARD $accept_rule"
  done
  [ -n "$is_blocked" ] || pass firewall 'found no rule that blocks the machines'
}

download() {
  if is_built; then
    pass network 'not needed: the image is already built'
    return
  fi
  # Without `ip`, the route is unknown, and the callers report the missing package.
  routes=$(ip route show default 2>/dev/null) || return 0
  if [ -n "$routes" ]; then
    pass network 'downloads 80 MB once, then works offline'
  else
    report network 'this computer is offline, and the image is not built yet' \
      'connect this computer once; after that, practice works offline'
  fi
}

# The image is built with apt, so no other check matters without it.
if ! command -v apt-get >/dev/null; then
  report system 'practice machines need Debian or Ubuntu' \
    'let scripts/try run them in a container, or use one virtual machine with Debian or Ubuntu'
  exit 0
fi
case $kind in
  root) with_root; machine_id ;;
  rootless) rootless ;;
esac
disk_space
file_system
kernel
inotify
if [ "$kind" = root ]; then
  # Without root, the machines' network is in a namespace, where nothing else interferes.
  addresses
  firewall
elif [ ! -w "$parent" ]; then
  report folder "you cannot write to $parent" "$own_folder"
fi
download
exit 0
