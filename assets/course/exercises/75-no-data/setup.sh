systemctl stop etcd
mv "$data/member" "/root/etcd-data.$(date +%s)" || exit 1
systemctl start --no-block etcd
