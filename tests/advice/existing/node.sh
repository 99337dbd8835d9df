# Functions for the scripts about existing clusters, on a machine.

# The member itself has the key that the script has written first.
has_kept_key() { [ "$(etcdctl get kept --consistency s --print-value-only)" = yes ]; }

# reconfigure SED-SCRIPT: edits the settings of the layout autobase, and restarts etcd.
reconfigure() {
  sed -i "$1" /etc/etcd/etcd.conf
  systemctl restart etcd
}
