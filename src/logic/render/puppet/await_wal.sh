tries=300
until [ -d "$data/member/wal" ]; do
  tries=$((tries - 1))
  if [ "$tries" = 0 ] || systemctl is-failed --quiet etcd; then
    echo 'etcd did not start:'
    journalctl -u etcd -n 10 --no-pager -o cat
    exit 1
  fi
  sleep 0.2
done
