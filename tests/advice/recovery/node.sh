# Makes this member a cluster of one, with the same cluster ID.
force_new_cluster() {
  echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/default/etcd
  systemctl restart etcd
  sed -i /FORCE_NEW/d /etc/default/etcd
  systemctl restart etcd
}

hash_data() { find /var/lib/etcd/member -type f | sort | xargs sha256sum; }
