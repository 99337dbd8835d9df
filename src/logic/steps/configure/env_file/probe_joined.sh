[ "$(read_settings /etc/default/etcd | grep -cxF -e "ETCD_INITIAL_CLUSTER=$own_entry" -e ETCD_INITIAL_CLUSTER_STATE=existing)" = 2 ] ||
  { echo 'without its data, this member would start as a new one'; exit "$outdated"; }
