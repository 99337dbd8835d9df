#!/bin/sh
# Boots a machine without root, as systemd-nspawn does with root: `boot.sh ROOT LINK BRIDGE`.
# Runs as the first process of new namespaces. Provides what systemd expects of a container manager,
# according to its "Container Interface".
set -eu
root=$1 link=$2 bridge=$3

# /proc is still the computer's. The supervisor, two generations up, is in the bridge's network.
read -r _ _ _ runner _ </proc/self/stat
read -r _ _ _ supervisor _ <"/proc/$runner/stat"
network=/proc/$supervisor/ns/net

# After a reboot, the kernel may not have removed the previous link yet.
nsenter --net="$network" ip link delete "$link" 2>/dev/null || true
ip link add host0 type veth peer name "$link" netns "$network"
nsenter --net="$network" ip link set "$link" master "$bridge" up

cd "$root"
mount -t proc -o nosuid,nodev,noexec proc proc
# A read-only /sys tells systemd that the machine has no devices of its own.
mount -t sysfs -o ro,nosuid,nodev,noexec sysfs sys
mount -t cgroup2 -o nosuid,nodev,noexec cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755,nosuid,nodev tmpfs run
mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs tmp
mount -t tmpfs -o mode=755,nosuid tmpfs dev
# A user namespace cannot create device nodes.
for device in null zero full random urandom tty; do
  : >"dev/$device"
  mount --bind "/dev/$device" "dev/$device"
done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts dev/pts
mount -t tmpfs -o mode=1777,nosuid,nodev tmpfs dev/shm
ln -s pts/ptmx dev/ptmx

# Each boot of each machine has its own ID.
cat proc/sys/kernel/random/uuid >run/.boot-id
mount --bind run/.boot-id proc/sys/kernel/random/boot_id

# From here on, the programs are the machine's.
mkdir run/.old-root
pivot_root . run/.old-root
hash -r
cd /
umount --lazy /run/.old-root
rmdir /run/.old-root

# systemd reports its progress only to a terminal. `script` provides one, and copies it to the console's log.
# shellcheck disable=SC2016 # the inner shell expands it
env -i script --quiet --command 'ln -s "$(tty)" /dev/console; exec sleep infinity' /dev/null &

# Without these capabilities, systemd skips the units that manage the kernel and the clock.
exec setpriv --bounding-set=-audit_read,-sys_module,-sys_rawio,-sys_time \
  env -i container=quorate /sbin/init
