# One member as a container runtime starts it: its own network and mounts, and a proxy that publishes its port.
[ "$n" = 1 ] || exit 0
install -d /srv/volume /etcd-data
start_unit box <<END
PrivateNetwork=yes
BindPaths=/srv/volume:/etcd-data /srv/dist:/usr/local/bin
ExecStart=/usr/local/bin/etcd --name box --data-dir /etcd-data --initial-cluster box=http://$ip:2380 \
  --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://$ip:2380 \
  --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://$ip:2379
END
printf '[Socket]\nListenStream=0.0.0.0:2379\n' >/etc/systemd/system/publish.socket
cat >/etc/systemd/system/publish.service <<END
[Unit]
JoinsNamespaceOf=box.service
[Service]
PrivateNetwork=yes
ExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:2379
END
systemctl daemon-reload
systemctl start publish.socket
