# A student who has started etcd already need not reload systemd for quorate's file.
[ "$(systemctl show etcd -p MainPID --value)" = 0 ] || systemctl daemon-reload
