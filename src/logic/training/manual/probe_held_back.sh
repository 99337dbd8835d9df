[ "$(systemctl show etcd -p MainPID)" = MainPID=0 ] || mistake 'etcd is running, alone and without TLS'
[ /run/systemd/system/etcd.service -ef /dev/null ] || probe
