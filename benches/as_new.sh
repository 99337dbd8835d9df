#!/bin/bash
# Between two rounds: back to machines that have the packages and nothing else, whoever was there
# before. Not timed, and no part of quorate: all contestants begin from the same.
#
# as_new.sh DIR new|used IP...    DIR is the folder of the practice machines. A used machine keeps the
#                                 journal of its etcd, and quorate's records.
set -eu
dir=$1 past=$2
shift 2
for ip in "$@"; do
  ssh -F none -i "$dir/id_ed25519" -o UserKnownHostsFile="$dir/known_hosts" \
    -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=ERROR "root@$ip" sh -s "$past" <<'EOF' &
set -e
if ! [ -x /usr/bin/etcd ]; then
  ln -s /dev/null /etc/systemd/system/etcd.service
  apt-get update -q
  DEBIAN_FRONTEND=noninteractive apt-get install -y -q etcd-server etcd-client
  rm /etc/systemd/system/etcd.service
  systemctl daemon-reload
  cp /etc/default/etcd /root/etcd.default
fi >/dev/null
systemctl stop etcd
systemctl disable -q etcd
systemctl reset-failed etcd 2>/dev/null || :
rm -rf /etc/etcd /var/lib/etcd /etc/profile.d/etcdctl.sh /usr/local/bin/etcdctl /etc/systemd/system/etcd.service.d
install -d -o etcd -g etcd -m 0700 /var/lib/etcd
cp /root/etcd.default /etc/default/etcd
if [ "$1" = new ]; then
  rm -rf /var/lib/quorate-* /etc/default/etcd.*
  journalctl -q --rotate
  journalctl -q --vacuum-time=1us
fi
systemctl daemon-reload
sync
EOF
  pids="${pids:-} $!"
done
for pid in $pids; do
  wait "$pid"
done
