# The package's own scripts would stop etcd, and delete its user and its data. It is purged without them.
set -e
packages=$(dpkg-query -W -f '${Package}:${db:Status-Status}\n' etcd etcd-server 2>/dev/null | sed -n 's/:[^n].*//p')
for package in $packages; do
  rm -f "/var/lib/dpkg/info/$package.prerm" "/var/lib/dpkg/info/$package.postrm"
done
# dpkg deletes the settings, too. They come back even if the connection is lost meanwhile.
kept=/etc/default/.etcd.kept
[ -e $kept ] || [ ! -e /etc/default/etcd ] || ln /etc/default/etcd $kept
trap '' HUP PIPE
status=0
# shellcheck disable=SC2086 # one word for each package
output=$(DEBIAN_FRONTEND=noninteractive apt-get purge -y -q -o DPkg::Lock::Timeout=300 $packages 2>&1) || status=$?
[ -e /etc/default/etcd ] || [ ! -e $kept ] || ln $kept /etc/default/etcd
rm -f $kept /etc/rc?.d/[SK]??etcd
[ -e /etc/systemd/system/etcd2.service ] || rm -f /etc/systemd/system/etcd2.service
link=/etc/systemd/system/multi-user.target.wants/etcd.service
[ ! -L $link ] || ln -sfn /etc/systemd/system/etcd.service $link
# An interrupted run of quorate 0.6 or older may have left the data there.
[ ! -e /var/lib/etcd.moving ] || mv -T /var/lib/etcd.moving /var/lib/etcd
echo "$output"
[ $status = 0 ]
