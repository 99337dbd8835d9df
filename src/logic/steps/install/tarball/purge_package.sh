data=/var/lib/etcd kept=/var/lib/etcd.moving
! mountpoint -q $data ||
  { echo "$data is a file system of its own, which the package would empty: unmount it first"; exit 1; }
systemctl stop etcd 2>/dev/null
set -e
remove_drop_in
[ -e $kept ] || [ ! -e $data ] || mv -T $data $kept
[ ! -e /etc/default/etcd ] || { cp -p /etc/default/etcd /etc/default/.etcd.kept && flush /etc/default/.etcd.kept; }
# shellcheck disable=SC2046 # one word for each package
DEBIAN_FRONTEND=noninteractive apt-get purge -y -q -o DPkg::Lock::Timeout=300 $(
  dpkg-query -W -f '${Package}:${db:Status-Status}\n' etcd etcd-server 2>/dev/null |
    sed -n 's/:[^n].*//p')
[ ! -e /etc/default/.etcd.kept ] || put_in_place /etc/default/.etcd.kept /etc/default/etcd
[ ! -e $kept ] || mv -T $kept $data
