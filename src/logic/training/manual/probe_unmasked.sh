if [ /run/systemd/system/etcd.service -ef /dev/null ] && [ ! /etc/systemd/system/etcd.service -ef /dev/null ]; then
  echo 'etcd is masked until the next boot'
  echo "[command] ${sudo}systemctl unmask --runtime etcd"
  exit 1
fi
probe || { echo "[note] apt's error about the masked unit was expected."; exit 1; }
