if package_etcd_runs; then
  echo '[risk] The package has started its own etcd.'
  echo '[risk] It runs alone and without TLS, and a later start would do nothing.'
  echo "[risk] Stop it: ${sudo}systemctl stop etcd"
  exit 0
fi
[ /run/systemd/system/etcd.service -ef /dev/null ] || probe
