#!/bin/sh
# The links of Fedora CoreOS, and the read-only /usr of Flatcar, which includes /usr/local.
set -e
rmdir /opt
ln -s var/opt /opt
mv /srv /var/srv
ln -s var/srv /srv
# Without the wrapper, only login shells have etcdctl. The tests' own scripts get it this way.
printf '#!/bin/sh\n. /etc/profile.d/etcdctl.sh\nPATH=/nowhere\netcdctl "$@"\n' >/usr/sbin/etcdctl
chmod 755 /usr/sbin/etcdctl
mount -o bind,ro /usr /usr
[ ! -w /usr/local/bin ]
