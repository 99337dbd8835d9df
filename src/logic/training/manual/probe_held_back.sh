pid=$(systemctl show etcd -p MainPID --value)
# A member that has been started since has its certificate.
[ "$pid" = 0 ] || grep -qsz '^ETCD_CERT_FILE=' "/proc/$pid/environ" || mistake 'etcd is running, alone and without TLS'
[ /run/systemd/system/etcd.service -ef /dev/null ] || probe
