# Moves the member's data to a file system of its own.
use_own_disk() {
  systemctl stop etcd
  mv /var/lib/etcd/member /srv
  mount -t tmpfs -o size=4g,mode=700,uid=etcd,gid=etcd tmpfs /var/lib/etcd
  mv /srv/member /var/lib/etcd
  systemctl start etcd
}

# leave_free MB: resizes that file system, because filling it would take real memory.
leave_free() { mount -o "remount,size=$(($(df -Pm /var/lib/etcd | awk 'END { print $3 }') + $1))m" /var/lib/etcd; }

# Runs the timer's service in a new second, since the time is the backup's name.
back_up() {
  now=$(date +%s)
  while [ "$(date +%s)" = "$now" ]; do sleep 0.1; done
  systemctl reset-failed
  systemctl start quorate-backup
}

# Keeps writing, deleting and compacting, in a unit of its own.
start_churn() {
  # shellcheck disable=SC2016 # The unit's shell expands it.
  systemd-run -q -u churn -E ETCDCTL_API=3 sh -lc 'while :; do
    for n in 1 2 3 4; do etcdctl put "churn/$n" "$(date +%N)"; done
    etcdctl compact "$(etcdctl del churn/1 -w fields | sed -n "s/^\"Revision\" : //p")"
  done'
}

compactions() { journalctl -u churn | grep -c 'compacted revision'; }
