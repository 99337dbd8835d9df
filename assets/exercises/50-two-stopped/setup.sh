systemctl stop etcd
