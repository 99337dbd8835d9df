[ ! /etc/systemd/system/etcd.service -ef /dev/null ] || probe || exit 1
[ ! /run/systemd/system/etcd.service -ef /dev/null ] ||
  { echo 'etcd is masked until the next boot'; echo '[command] systemctl unmask --runtime etcd'; exit 1; }
