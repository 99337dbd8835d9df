guest=$(etcdctl member list | grep :2480 | cut -d, -f1)
[ -z "$guest" ] || etcdctl member remove "$guest" || exit 1
[ ! -e /etc/systemd/system/etcd-guest.service ] || systemctl disable --now etcd-guest
rm -rf /etc/systemd/system/etcd-guest.service /etc/default/etcd-guest /var/lib/etcd-guest /root/guest.env
systemctl daemon-reload
