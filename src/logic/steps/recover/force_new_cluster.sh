# etcd cuts its log at the last commit index that it saved, although the database may hold later writes.
# With a raft snapshot, members that join get the database, instead of a log that lacks those.
# Only the main process can report that it is ready, and an older uutils's env would run etcd as a child.
systemd-run --quiet --collect --unit=quorate-alone --service-type=notify --uid=etcd \
  -p EnvironmentFile=/etc/default/etcd -p RuntimeMaxSec=60 \
  /bin/sh -c "ETCD_SNAPSHOT_COUNT=1 exec $program --force-new-cluster" ||
  { journalctl -u quorate-alone -n 5 -o cat --no-pager; exit 1; }
systemctl stop quorate-alone
