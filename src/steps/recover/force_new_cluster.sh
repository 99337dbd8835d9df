systemd-run --quiet --collect --unit=quorate-alone --service-type=notify --uid=etcd \
  -p EnvironmentFile=/etc/default/etcd -p RuntimeMaxSec=60 "$program" --force-new-cluster ||
  { journalctl -u quorate-alone -n 5 -o cat --no-pager; exit 1; }
systemctl stop quorate-alone
