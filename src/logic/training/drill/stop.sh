systemctl stop quorate-drill.timer 2>/dev/null
systemd-run --quiet --collect --unit=quorate-drill --on-active="$restart_after" \
  --timer-property=AccuracySec=1s systemctl start --no-block etcd || exit 1
systemctl kill -s KILL etcd
systemctl stop etcd
