# start_lone_member DIR: the package's etcd, with one key.
start_lone_member() {
  printf 'ETCD_NAME=%s\nETCD_DATA_DIR=%s\n' "$(hostname)" "$1" >/etc/default/etcd
  systemctl start etcd
  etcdctl put kept yes
}

# start_by_hand SCHEME FLAG…: a cluster of one in a unit of its own, with one key.
start_by_hand() {
  url=$1://$(hostname -I | cut -d ' ' -f 1)
  shift
  set -- "$@" --name "$(hostname)" --data-dir /var/lib/etcd --initial-cluster "$(hostname)=$url:2380" \
    --listen-peer-urls "$url:2380" --initial-advertise-peer-urls "$url:2380" \
    --listen-client-urls "$url:2379,http://127.0.0.1:2379" --advertise-client-urls "$url:2379"
  printf '[Service]\nType=notify\nExecStart=/usr/bin/etcd %s\n' "$*" >/etc/systemd/system/store.service
  systemctl start store
  etcdctl put kept yes
}
