#!/bin/sh
# virtual_machine.sh ROOT FOLDER ADDRESS: boots a copy of a practice machine's ROOT, with its address and host key.
set -eu
cd "$2"
cp -a "$1" root
printf '[Match]\nDriver=virtio_net\n[Link]\nName=host0\n' >root/etc/systemd/network/10-host0.link
sed -i '/^Before=/a Wants=sys-subsystem-net-devices-host0.device\nAfter=sys-subsystem-net-devices-host0.device' \
  root/etc/systemd/system/practice-address.service
sed -i 's/^SELINUX=.*/SELINUX=enforcing/' root/etc/selinux/config
# Under emulation, labeling at the first boot would take minutes.
rm -f root/.autorelabel
unshare --mount sh -ec 'mount -t proc proc root/proc; mount --bind root root/mnt
  chroot root setfiles -m -F -r /mnt /etc/selinux/default/contexts/files/file_contexts /mnt'
mke2fs -q -t ext4 -d root disk 8G >/dev/null
mv root/boot/vmlinuz-* kernel
mv root/boot/initrd.img-* initrd
rm -r root
# shellcheck disable=SC2016 # QEMU passes the name of the interface
printf '#!/bin/sh\nip link set "$1" master %s up\n' "$(ip -o address show to "$3/24" | cut -d ' ' -f 2)" >connect
chmod +x connect
exec setpriv --pdeathsig KILL qemu-system-x86_64 -accel tcg -smp 2 -m 1536 -nodefaults -display none -serial file:console \
  -kernel kernel -initrd initrd -append 'root=/dev/vda rw console=ttyS0 security=selinux mitigations=off' \
  -drive file=disk,format=raw,if=virtio -device virtio-rng \
  -nic tap,model=virtio-net-pci,script=./connect,downscript=no
