# Debian's package and its /etc/default/etcd, with certificates of the owner's choosing.
systemctl mask -q etcd
apt-get update -q >/dev/null
DEBIAN_FRONTEND=noninteractive apt-get install -y -q etcd-server etcd-client </dev/null >/dev/null
systemctl unmask -q etcd
install -d -m 0755 /etc/ssl/kv
install -o etcd -m 0600 ca.crt node.crt node.key /etc/ssl/kv
cat >>/etc/default/etcd <<END
ETCD_NAME="icc-etcd-$n"
ETCD_INITIAL_CLUSTER="$(members icc-etcd- https 2380)"
ETCD_LISTEN_PEER_URLS="https://$ip:2380"
ETCD_INITIAL_ADVERTISE_PEER_URLS="https://$ip:2380"
ETCD_LISTEN_CLIENT_URLS="https://0.0.0.0:2379"
ETCD_ADVERTISE_CLIENT_URLS="https://$ip:2379"
END
for side in ETCD ETCD_PEER; do
  printf "${side}_%s\n" CLIENT_CERT_AUTH=true TRUSTED_CA_FILE=/etc/ssl/kv/ca.crt CERT_FILE=/etc/ssl/kv/node.crt KEY_FILE=/etc/ssl/kv/node.key
done >>/etc/default/etcd
systemctl enable -q etcd
systemctl restart --no-block etcd
