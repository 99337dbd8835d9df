# Pigsty's defaults: its own package, a YAML file with a CA but no client-cert-auth, and a profile
# that logs in as root. The test switches authentication on.
add_user etcd
install -D -t package/usr/bin etcd etcdctl etcdutl
install -d -m 0755 package/DEBIAN
printf 'Package: etcd\nVersion: %s\nArchitecture: all\nMaintainer: a\nDescription: etcd\n' "$version" >package/DEBIAN/control
dpkg-deb -Znone --build package etcd.deb >/dev/null
dpkg -i etcd.deb >/dev/null
rm -r package etcd.deb
install -d -m 0755 /data
install -d -o etcd -g etcd -m 0700 /data/etcd
install -d -o etcd -g etcd -m 0750 /etc/etcd
install -d -o etcd -g etcd -m 0770 /var/lib/etcd
install -o etcd -g etcd -m 0644 ca.crt /etc/etcd/ca.crt
install -o etcd -g etcd -m 0644 node.crt /etc/etcd/server.crt
install -o etcd -g etcd -m 0600 node.key /etc/etcd/server.key
echo "$password" | install -g etcd -m 0640 /dev/stdin /etc/etcd/etcd.pass
cat >/etc/profile.d/etcdctl.sh <<END
alias e=etcdctl
export ETCDCTL_ENDPOINTS=https://$ip:2379 ETCDCTL_CACERT=/etc/etcd/ca.crt
export ETCDCTL_CERT=/etc/etcd/server.crt ETCDCTL_KEY=/etc/etcd/server.key
[ ! -r /etc/etcd/etcd.pass ] || export ETCDCTL_USER="root:\$(cat /etc/etcd/etcd.pass)"
END
tls='
  trusted-ca-file: "/etc/etcd/ca.crt"
  cert-file: "/etc/etcd/server.crt"
  key-file:  "/etc/etcd/server.key"'
cat >/etc/etcd/etcd.conf <<END
name: etcd-$n
data-dir: /data/etcd
initial-cluster: "$(members etcd- https 2380)"
initial-cluster-state: "new"
initial-cluster-token: "etcd"
listen-peer-urls: "https://$ip:2380"
initial-advertise-peer-urls: "https://$ip:2380"
listen-client-urls: "https://$ip:2379,https://127.0.0.1:2379"
advertise-client-urls: "https://$ip:2379"
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 8589934592
auto-compaction-mode: periodic
auto-compaction-retention: "24h"
client-transport-security: # for clients$tls
peer-transport-security: # for peers$tls
END
start_unit etcd <<END
Type=notify
User=etcd
WorkingDirectory=/data/etcd
ExecStart=/usr/bin/etcd --config-file /etc/etcd/etcd.conf
Restart=on-failure
RestartSec=5
TimeoutStartSec=60
TimeoutStopSec=60
LimitNOFILE=65536
OOMScoreAdjust=-1000
END
