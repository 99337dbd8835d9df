# kubeadm's static pod without a kubelet: its flags, and a mount namespace in which the programs are.
# No service starts it. $data is the host's folder that the pod has as /var/lib/etcd.
pki=/etc/kubernetes/pki/etcd
install -d $pki "$data" /var/lib/etcd
install ca.crt $pki/ca.crt
install server-only.crt $pki/server.crt
install -m 0600 server-only.key $pki/server.key
install node.crt $pki/peer.crt
install -m 0600 node.key $pki/peer.key
cat >/srv/pod.sh <<END
mount --bind /srv/dist /usr/local/bin
mount --bind $data /var/lib/etcd
exec /usr/local/bin/etcd --name=icc-etcd-$n --data-dir=/var/lib/etcd \
  --initial-cluster=$(members icc-etcd- https 2380) \
  --listen-peer-urls=https://$ip:2380 --initial-advertise-peer-urls=https://$ip:2380 \
  --listen-client-urls=https://127.0.0.1:2379,https://$ip:2379 --advertise-client-urls=https://$ip:2379 \
  --listen-metrics-urls=http://127.0.0.1:2381 --snapshot-count=10000 \
  --feature-gates=InitialCorruptCheck=true --watch-progress-notify-interval=5s \
  --client-cert-auth=true --trusted-ca-file=$pki/ca.crt --cert-file=$pki/server.crt --key-file=$pki/server.key \
  --peer-client-cert-auth=true --peer-trusted-ca-file=$pki/ca.crt --peer-cert-file=$pki/peer.crt --peer-key-file=$pki/peer.key
END
setsid systemd-run -q --scope --slice kubepods.slice unshare --mount sh -e /srv/pod.sh </dev/null >/srv/pod.log 2>&1 &
