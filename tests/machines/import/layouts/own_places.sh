# A unit and a user of another name. Each member has its data in NAME.etcd, its log on a path of its own,
# and a host name for its clients. $tls is none, auto or ca.
add_user kv
install etcd etcdctl etcdutl /usr/local/bin
install -d -o kv -m 0700 /srv/kv /srv/wal
i=0
for address in $addresses; do
  i=$((i + 1))
  echo "$address db$i.lab.test"
done >>/etc/hosts
scheme=https host=$ip flags=
case $tls in
  none) scheme=http host=db$n.lab.test ;;
  auto) flags=--peer-auto-tls ;;
  ca) flags='--peer-trusted-ca-file /srv/kv/ca.crt --peer-cert-file /srv/kv/node.crt --peer-key-file /srv/kv/node.key' ;;
esac
if [ "$tls" != none ]; then
  install -o kv ca.crt node.crt node.key /srv/kv
  flags="$flags --client-cert-auth --trusted-ca-file /srv/kv/ca.crt --cert-file /srv/kv/node.crt --key-file /srv/kv/node.key"
fi
chmod 0755 /srv/kv
start_unit kv <<END
Type=notify
User=kv
WorkingDirectory=/srv/kv
ExecStart=/usr/local/bin/etcd --name icc-etcd-$n --wal-dir /srv/wal/log --initial-cluster $(members icc-etcd- "$scheme" 2380) \
  --listen-peer-urls $scheme://$ip:2380 --initial-advertise-peer-urls $scheme://$ip:2380 \
  --listen-client-urls $scheme://$ip:2379 --advertise-client-urls $scheme://$host:2379 $flags
Restart=on-failure
END
