# A user who has gone on to the settings needs their checklist now. Start names this etcd again.
if package_etcd_runs && ! grep -qs '^[[:space:]]*ETCD_NAME' /etc/default/etcd; then
  echo '[note] It runs alone and without TLS, and a later start would do nothing.'
  mistake 'The package has started its own etcd.' 'systemctl stop etcd'
fi
[ /run/systemd/system/etcd.service -ef /dev/null ] || probe || {
  echo '[note] A masked service is blocked: not even its package can start it.'
  exit 1
}
