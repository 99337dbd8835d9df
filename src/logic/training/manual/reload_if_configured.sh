# A student who has worked ahead need not reload systemd again for quorate's file.
! grep -qs '^[[:space:]]*ETCD_NAME' /etc/default/etcd || systemctl daemon-reload
