echo ETCD_HEARTBEAT_INTERVAL=fast >>/etc/default/etcd
systemctl restart --no-block etcd
