# All flags in the unit, with the pairs in /srv/own: one for clients, and one for peers.
# With $private, the members use only a second address, which is the first one plus 100.
if [ -n "${private:-}" ]; then
  addresses=$(for address in $addresses; do echo "${address%.*}.1${address##*.}"; done)
  ip=${ip%.*}.1${ip##*.}
  ip address add "$ip/24" dev host0
  # etcd checks a peer's certificate against the address that it connects from.
  for address in $addresses; do ip route add "$address" dev host0 src "$ip"; done
fi
add_user etcd
install etcd etcdctl etcdutl /usr/local/bin
install -d -o etcd -m 0700 /var/lib/etcd
chown -R etcd /srv/own
echo '127.0.0.1 lb.test' >>/etc/hosts
start_unit etcd <<END
User=etcd
ExecStart=/usr/local/bin/etcd --name=icc-etcd-$n --data-dir=/var/lib/etcd \
  --initial-cluster=$(members icc-etcd- https 2380) \
  --listen-peer-urls=https://$ip:2380 --initial-advertise-peer-urls=https://$ip:2380 \
  --listen-client-urls=https://$ip:2379,https://127.0.0.1:2379 --advertise-client-urls=https://$ip:2379 \
  --client-cert-auth --trusted-ca-file=/srv/dist/ca.crt --cert-file=/srv/own/server.crt --key-file=/srv/own/server.key \
  --peer-client-cert-auth --peer-trusted-ca-file=/srv/dist/ca.crt --peer-cert-file=/srv/own/peer.crt --peer-key-file=/srv/own/peer.key
END
