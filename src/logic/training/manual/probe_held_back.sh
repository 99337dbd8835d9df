if package_etcd_runs; then
  echo '[note] It runs alone and without TLS, and a later start would do nothing.'
  mistake 'The package has started its own etcd.' 'systemctl stop etcd'
fi
[ /run/systemd/system/etcd.service -ef /dev/null ] || probe
