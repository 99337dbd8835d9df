#!/bin/sh
# Turns the folder `root` into the files `disk`, `kernel` and `initrd`. Both users accept the SSH key `key`.
set -eu
ssh-keygen -q -t ed25519 -N '' -f key
install -m 644 key.pub root/etc/ssh/authorized_keys
echo 'AuthorizedKeysFile /etc/ssh/authorized_keys' >root/etc/ssh/sshd_config.d/test.conf
printf '[Match]\nDriver=virtio_net\n[Network]\nAddress=10.0.2.15/24\nGateway=10.0.2.2\n' >root/etc/systemd/network/10-eth.network
chroot root systemctl --quiet enable systemd-networkd
# Docker starts when a test first uses it.
chroot root systemctl --quiet disable docker.service containerd.service
chroot root systemctl --quiet mask apt-daily.timer apt-daily-upgrade.timer
mv root/boot/vmlinuz-* kernel
mv root/boot/initrd.img-* initrd
mke2fs -q -t ext4 -d root disk 12G >/dev/null
rm -r root
