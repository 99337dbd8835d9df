DROP_IN=/etc/systemd/system/etcd.service.d/50-site.conf

# drop_in LINE: a site's own addition to etcd's unit.
drop_in() {
  printf '[Service]\n%s\n' "$1" >$DROP_IN
  systemctl daemon-reload
}

remove_drop_in() {
  rm $DROP_IN
  systemctl daemon-reload
}

# Tries a start, as a reboot would, which has to fail.
fail_to_start() {
  systemctl start etcd || return 0
  return 1
}

# Moves the data of a stopped etcd, and apt's cache, to one disk of 600 MB.
use_small_disk() {
  mkdir /srv/disk
  mount -t tmpfs -o size=600M,mode=755 tmpfs /srv/disk
  mkdir -p /srv/disk/archives/partial
  mv /var/lib/etcd /srv/disk
  mkdir /var/lib/etcd
  mount --bind /srv/disk/etcd /var/lib/etcd
  mount --bind /srv/disk/archives /var/cache/apt/archives
}

# fill FILE: it takes all the space on the small disk.
fill() { fallocate -l "$(($(df --output=avail /srv/disk | tail -n 1) - 4))K" "$1"; }

# Starts a cluster of one member with the package's own settings, and writes a key.
start_lone_etcd() {
  echo ETCD_DATA_DIR=/var/lib/etcd >/etc/default/etcd
  systemctl start etcd
  /usr/bin/etcdctl put kept yes
}
