systemctl daemon-reload
systemctl start --no-block etcd
for try in $(seq 50); do
  @READ_UNIT@
  case $ActiveState in
    activating) sleep 0.2 ;;
    active) @CAN_READ@ && exit 0; break ;;
    *) echo "etcd has stopped: it was removed from the cluster, or cannot start"; exit 1 ;;
  esac
done
trap '' HUP PIPE
systemctl stop etcd
@BACK_UP@
systemd-run --quiet --collect --unit=quorate-alone --service-type=notify --uid=etcd \
  -p EnvironmentFile=/etc/default/etcd -p RuntimeMaxSec=60 @EXECUTABLE@ --force-new-cluster ||
  { journalctl -u quorate-alone -n 5 -o cat --no-pager; exit 1; }
systemctl stop quorate-alone
@BUMP_REVISION@
systemctl start etcd
