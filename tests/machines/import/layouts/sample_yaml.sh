# Every key of etcd's sample file, with only the URLs and certificates filled in. So the data is in
# the working directory. Beyond the sample: a duration, a YAML boolean, a plain listener, a log file.
install etcd etcdctl etcdutl /usr/local/bin
install -d /srv/etcd
install -m 0600 ca.crt node.crt node.key /srv/etcd
tls='
  auto-tls: false
  client-cert-auth: false
  trusted-ca-file: /srv/etcd/ca.crt
  cert-file: /srv/etcd/node.crt
  key-file: /srv/etcd/node.key'
cat >/srv/etcd/etcd.yml <<END
name: 'kv$n'
data-dir: $data_dir
wal-dir:
initial-cluster: $(members kv https 2380)
initial-cluster-state: 'new'
initial-cluster-token: 'etcd-cluster'
force-new-cluster: false
listen-peer-urls: https://$ip:2380
initial-advertise-peer-urls: https://$ip:2380
listen-client-urls: https://$ip:2379,http://127.0.0.1:2379
advertise-client-urls: https://$ip:2379
cors:
discovery:
discovery-srv:
discovery-proxy:
discovery-fallback: 'proxy'
proxy: 'off'
proxy-dial-timeout: 1000
proxy-failure-wait: 5000
proxy-read-timeout: 0
proxy-refresh-interval: 30000
proxy-write-timeout: 5000
heartbeat-interval: 100
election-timeout: 1000
snapshot-count: 10000
max-snapshots: 5
max-wals: 5
quota-backend-bytes: 0
auto-compaction-mode: periodic
auto-compaction-retention: "1"
strict-reconfig-check: false
enable-pprof: true
self-signed-cert-validity: 1
logger: zap
log-level: debug
log-outputs: [stderr, /var/log/etcd.log]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
cipher-suites: [
  TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
pre-vote: yes
grpc-keepalive-min-time: 5000000000
client-transport-security:$tls
peer-transport-security:$tls
END
start_unit kv <<END
WorkingDirectory=/srv/etcd
ExecStart=/usr/local/bin/etcd --config-file etcd.yml
Restart=on-failure
END
