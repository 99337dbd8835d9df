# kubespray's defaults: a unit that runs as root, /etc/etcd.env, and a pair for each member and admin.
add_user etcd
install etcd etcdctl etcdutl /usr/local/bin
ssl=/etc/ssl/etcd/ssl
install -d -o etcd -m 0700 /etc/ssl/etcd $ssl
for pair in ca.crt:ca node.crt:member-node$n node.key:member-node$n-key client.crt:admin-node$n client.key:admin-node$n-key; do
  install -o etcd -m 0700 "${pair%:*}" "$ssl/${pair#*:}.pem"
done
cat >/etc/etcd.env <<END
ETCD_NAME=etcd$n
ETCD_DATA_DIR=/var/lib/etcd
ETCD_INITIAL_CLUSTER=$(members etcd https 2380)
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
ETCD_LISTEN_PEER_URLS=https://$ip:2380
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://$ip:2380
ETCD_LISTEN_CLIENT_URLS=https://$ip:2379,https://127.0.0.1:2379
ETCD_ADVERTISE_CLIENT_URLS=https://$ip:2379
ETCD_LISTEN_METRICS_URLS=http://$ip:2381,http://127.0.0.1:2381
ETCD_METRICS=basic
ETCD_PROXY=off
ETCD_LOG_LEVEL=info
ETCD_HEARTBEAT_INTERVAL=250
ETCD_ELECTION_TIMEOUT=5000
ETCD_AUTO_COMPACTION_RETENTION=8
ETCD_SNAPSHOT_COUNT=100000
ETCD_MAX_SNAPSHOTS=5
ETCD_MAX_WALS=5
ETCD_QUOTA_BACKEND_BYTES=2147483648
ETCD_MAX_REQUEST_BYTES=1572864
ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=True
ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s
ETCDCTL_ENDPOINTS=https://127.0.0.1:2379
ETCDCTL_CACERT=$ssl/ca.pem
ETCDCTL_CERT=$ssl/admin-node$n.pem
ETCDCTL_KEY=$ssl/admin-node$n-key.pem
END
for side in ETCD ETCD_PEER; do
  printf "${side}_%s\n" CLIENT_CERT_AUTH=true TRUSTED_CA_FILE=$ssl/ca.pem \
    "CERT_FILE=$ssl/member-node$n.pem" "KEY_FILE=$ssl/member-node$n-key.pem" >>/etc/etcd.env
done
chmod 0640 /etc/etcd.env
start_unit etcd <<END
Type=notify
NotifyAccess=all
User=root
EnvironmentFile=/etc/etcd.env
ExecStart=/usr/local/bin/etcd
Restart=always
RestartSec=10s
LimitNOFILE=40000
END
