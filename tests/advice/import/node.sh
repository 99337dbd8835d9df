# reconfigure SED-SCRIPT: edits the settings of the layout autobase, and restarts etcd.
reconfigure() {
  sed -i "$1" /etc/etcd/etcd.conf
  systemctl restart etcd
}
