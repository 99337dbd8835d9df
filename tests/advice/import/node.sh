# reconfigure SED-SCRIPT: edits the settings of the layout autobase, and restarts etcd.
reconfigure() {
  sed -i "$1" /etc/etcd/etcd.conf
  systemctl restart etcd
}

# rename_member NAME: a member publishes its name at each start.
rename_member() { reconfigure "s/^ETCD_NAME=.*/ETCD_NAME=$1/"; }
