#!/bin/sh
# The first process of new namespaces: makes the folder `root` their root, prints a line, and reaps orphans.
set -eu
hostname laptop
mount --bind root root
cd root
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount --rbind /dev dev
pivot_root . mnt
hash -r
cd /
umount --lazy /mnt
echo ready
exec bash -c 'sleep infinity & wait' >/dev/null
