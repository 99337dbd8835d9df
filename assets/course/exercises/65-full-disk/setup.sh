# Practice machines share this computer's disk, which must not fill up. So etcd's data and apt's packages
# first move to a small disk, a file that takes only what is written to it.
disk=/var/lib/practice-disk
archives=/var/cache/apt/archives
unit=/etc/systemd/system/practice-disk.service
if ! [ -e $unit ]; then
  command -v mkfs.ext4 >/dev/null || {
    echo 'these machines have no mkfs.ext4, but new ones do' >&2
    exit 1
  }
  mkdir -p $disk $archives/partial
  # The disk may have data on it since an attempt that was interrupted.
  [ -e $disk.img ] || {
    truncate -s 4G $disk.new && mkfs.ext4 -q -F -m 0 -J size=4 $disk.new && mv $disk.new $disk.img
  } || exit 1
  cat >$disk.sh <<MOUNTS
set -e
cd /var/lib/practice-disk
[ -e /dev/loop-control ] || mknod -m 0600 /dev/loop-control c 10 237
for n in \$(seq 0 255); do [ -e /dev/loop\$n ] || mknod -m 0600 /dev/loop\$n b 7 \$n; done
mount -o loop ../practice-disk.img .
cd /var/lib/practice-disk
if ! [ -d etcd ]; then
  cp -a /var/cache/apt/archives archives
  mv '$data' etcd
  mkdir '$data'
fi
mount --bind archives /var/cache/apt/archives
mount --bind etcd '$data'
MOUNTS
  cat >$unit <<'UNIT'
[Unit]
Description=The small disk of this practice machine
Before=etcd.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh /var/lib/practice-disk.sh

[Install]
WantedBy=multi-user.target
UNIT
  systemctl stop etcd
  systemctl enable --now practice-disk || {
    systemctl disable practice-disk
    rm $unit
    systemctl start --no-block etcd
    echo 'this computer cannot mount a file as a disk' >&2
    exit 1
  }
fi
n=1
for size in 64M 1M 4K; do
  while fallocate -l $size "$archives/linux-image-6.1.0-${n}_6.1.${n}_all.deb" 2>/dev/null; do
    n=$((n + 1))
  done
done
systemctl start etcd
# etcd notices a full disk when its database has to grow, and the file can have 16 MB to spare.
# quorate's next test value replaces this one.
for _ in $(seq 40); do
  systemctl -q is-active etcd || exit 0
  head -c 1000000 /dev/zero | tr '\0' x | etcdctl --command-timeout=2s put quorate/proof
done >/dev/null 2>&1
