#!/bin/sh
# Ubuntu 26.04's userland: uutils with GNU's cp, mv and rm, sudo-rs, and a needrestart that restarts services.
# The caller has uploaded uutils as /usr/bin/coreutils.
set -e
chmod 755 /usr/bin/coreutils
cp /usr/bin/ln /root/ln
names=$(coreutils --list)
for name in $names; do
  case $name in cp | mv | rm) continue ;; esac
  ! grep -qxF "/usr/bin/$name" /var/lib/dpkg/info/coreutils.list || /root/ln -sf coreutils "/usr/bin/$name"
done
/root/ln -sf /usr/lib/cargo/bin/sudo /usr/bin/sudo
[ -L /usr/bin/install ]
cat --version | grep -q uutils
sudo --version 2>&1 | grep -q sudo-rs
printf '%s\n' 'Defaults secure_path="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"' \
  'root ALL=(ALL:ALL) ALL' '@includedir /etc/sudoers.d' >/etc/sudoers
echo "\$nrconf{restart} = 'a';" >/etc/needrestart/conf.d/ubuntu.conf
# Far from UTC, so that a time that is read in the wrong zone shows.
/root/ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime
[ "$(date +%z)" = +0900 ]
