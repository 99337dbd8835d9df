# Starts a cluster of one member with the package's own settings, and writes a key.
start_lone_etcd() {
  echo ETCD_DATA_DIR=/var/lib/etcd >/etc/default/etcd
  systemctl start etcd
  /usr/bin/etcdctl put kept yes
}
