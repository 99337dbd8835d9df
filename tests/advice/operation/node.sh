# Functions for the scripts about backups and firewalls, on a machine.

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

# Gives the backups a file system of their own, and fills it with the file `filler`.
fill_backup_folder() {
  mkdir -p /var/backups/etcd
  mount -t tmpfs -o size=16m tmpfs /var/backups/etcd
  fallocate -l 16M /var/backups/etcd/filler
}

# Overwrites the database's meta pages.
damage_data() {
  systemctl stop etcd
  yes | dd of=/var/lib/etcd/member/snap/db bs=4096 count=4 conv=notrunc iflag=fullblock
  systemctl start --no-block etcd
}

has_crashed() { [ "$(systemctl show etcd -p Result --value)" != success ]; }

enable_ufw() { ufw allow 22/tcp && ufw --force enable; }

# Drops peer traffic, also on open connections, until ufw has a rule for it.
cut_off_until_opened() {
  iptables -t raw -A PREROUTING -p tcp -m multiport --ports 2380 -j DROP
  systemd-run sh -c 'until grep -q 2380 /etc/ufw/user.rules; do sleep 0.2; done; iptables -t raw -F'
}

# add_earlier_rule SOURCE: a client's rule in firewalld's zone `drop`, as earlier versions of quorate added it.
add_earlier_rule() {
  rule="rule priority=2379 family=ipv4 source address=$1 port port=2379 protocol=tcp accept"
  firewall-cmd --zone=drop --add-rich-rule="$rule"
  firewall-cmd --permanent --zone=drop --add-rich-rule="$rule"
}
