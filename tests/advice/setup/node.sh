# Starts a cluster of one member with the package's own settings, and writes a key.
start_lone_etcd() {
  echo ETCD_DATA_DIR=/var/lib/etcd >/etc/default/etcd
  systemctl start etcd
  /usr/bin/etcdctl put kept yes
}

# Lets apt-get keep dpkg's lock, as an automatic update does, until /run/apt-held is removed.
hold_apt_lock() {
  apt-get update -qq
  systemd-run -q apt-get -y -o 'DPkg::Pre-Invoke::=touch /run/apt-held; while [ -e /run/apt-held ]; do sleep 0.1; done' \
    install --reinstall openssl
  until [ -e /run/apt-held ]; do sleep 0.1; done
}
