cat >/etc/default/etcd-guest <<SETTINGS
ETCD_DATA_DIR=/var/lib/etcd-guest
ETCD_LISTEN_PEER_URLS=https://$address:2480
ETCD_LISTEN_CLIENT_URLS=https://$address:2479
ETCD_ADVERTISE_CLIENT_URLS=https://$address:2479
SETTINGS
cat >/etc/systemd/system/etcd-guest.service <<UNIT
[Unit]
Description=A second etcd, for the exercise

[Service]
# Later files win: this member's certificates, then other ports, then what "member add" printed.
EnvironmentFile=/etc/default/etcd
EnvironmentFile=/etc/default/etcd-guest
EnvironmentFile=/root/guest.env
User=etcd
StateDirectory=etcd-guest
StateDirectoryMode=0700
ExecStart=$(command -v etcd)

[Install]
WantedBy=multi-user.target
UNIT
systemctl daemon-reload

# etcd refuses to add a member until it has been connected to all others for 5 s.
for _ in $(seq 15); do
  journalctl -q -u etcd --since -6s | grep -q 'became active' || break
  sleep 1
done
