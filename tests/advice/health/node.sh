# override VARIABLE=VALUE…: a site's own settings, which etcd reads after /etc/default/etcd.
override() {
  printf '%s\n' "$@" >/etc/default/etcd-site
  drop_in '[Service]' EnvironmentFile=/etc/default/etcd-site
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

# delay_syncs MILLISECONDS: slows down each sync of etcd's log, until the unit `slow` stops.
delay_syncs() {
  pid=$(pgrep -x etcd)
  systemd-run -q --collect -u slow strace -f -qq -o /dev/null -e trace=fdatasync -e "inject=fdatasync:delay_exit=${1}000" \
    -P /var/lib/etcd/member/wal/*.wal -p "$pid"
  while grep -qs '^TracerPid:[[:space:]]*0$' "/proc/$pid"/task/*/status; do sleep 0.1; done
}
