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
