# Removes the setting wal-dir, in effect. Most installers leave the settings of the first start, with which etcd begins a new log.
lose_wal_dir() {
  systemctl stop etcd
  mv /var/lib/etcd/member/wal /var/lib/etcd/wal
  echo "ETCD_INITIAL_CLUSTER=icc-etcd-1=https://$N1:2380,icc-etcd-2=https://$N2:2380,icc-etcd-3=https://$N3:2380" >>/etc/default/etcd
  echo ETCD_INITIAL_CLUSTER_STATE=new >>/etc/default/etcd
}

put_wal_dir_back() { echo ETCD_WAL_DIR=/var/lib/etcd/wal >>/etc/default/etcd; }

# After `put_wal_dir_back`.
delete_log() {
  systemctl stop etcd
  sed -i /ETCD_WAL_DIR/d /etc/default/etcd
  rm -rf /var/lib/etcd/wal /var/lib/etcd/member/wal
}
