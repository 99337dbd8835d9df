# autobase's defaults on dedicated nodes: bash starts etcd, and all members share one pair.
# $scheme is http if its TLS is switched off.
add_user etcd
install etcd etcdctl /usr/local/bin
install -d -o etcd -m 0750 /etc/etcd
install -d -o etcd -m 0700 /var/lib/etcd
cat >/etc/etcd/etcd.conf <<END
ETCD_NAME="icc-etcd-$n"
ETCD_DATA_DIR="/var/lib/etcd"
ETCD_INITIAL_CLUSTER="$(members icc-etcd- "$scheme" 2380)"
ETCD_INITIAL_CLUSTER_STATE="new"
ETCD_INITIAL_CLUSTER_TOKEN="etcd-postgres-cluster"
ETCD_LISTEN_PEER_URLS="$scheme://$ip:2380"
ETCD_INITIAL_ADVERTISE_PEER_URLS="$scheme://$ip:2380"
ETCD_LISTEN_CLIENT_URLS="$scheme://$ip:2379,$scheme://127.0.0.1:2379"
ETCD_ADVERTISE_CLIENT_URLS="$scheme://$ip:2379"
ETCD_HEARTBEAT_INTERVAL="1000"
ETCD_ELECTION_TIMEOUT="5000"
ETCD_INITIAL_ELECTION_TICK_ADVANCE="false"
ETCD_AUTO_COMPACTION_RETENTION="1"
END
if [ "$scheme" = https ]; then
  tls=/etc/etcd/tls
  install -d -o etcd $tls
  install -o etcd -m 0644 ca.crt $tls/ca.crt
  install -o etcd -m 0644 shared.crt $tls/server.crt
  install -o etcd -m 0400 shared.key $tls/server.key
  for side in ETCD ETCD_PEER; do
    printf "${side}_%s\n" CLIENT_CERT_AUTH=false TRUSTED_CA_FILE=$tls/ca.crt CERT_FILE=$tls/server.crt KEY_FILE=$tls/server.key
  done >>/etc/etcd/etcd.conf
  echo 'ETCD_TLS_MIN_VERSION="TLS1.2"' >>/etc/etcd/etcd.conf
fi
start_unit etcd <<'END'
Type=notify
User=etcd
WorkingDirectory=/var/lib/etcd
EnvironmentFile=-/etc/etcd/etcd.conf
ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) /usr/local/bin/etcd"
Restart=on-failure
RestartSec=10
StartLimitInterval=0
TimeoutStartSec=180
LimitNOFILE=65536
END
