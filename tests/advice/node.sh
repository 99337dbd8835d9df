# Functions for the scripts on a machine.

# Types the password "secret" for each new user, and for the logins of root and Patroni.
# Without a quorum, some commands would retry for minutes.
etcdctl() {
  case "$*" in
    *--no-password*) timeout 60 etcdctl "$@" ;;
    '--user patroni '*) timeout 60 etcdctl "$@" --password secret ;;
    '--user root '*) ETCDCTL_PASSWORD=secret timeout 60 etcdctl "$@" ;;
    'user add '*) echo secret | timeout 60 etcdctl "$@" --interactive=false ;;
    *) timeout 60 etcdctl "$@" ;;
  esac
}

# member_id NUMBER
member_id() { etcdctl member list | grep ", icc-etcd-$1," | cut -d , -f 1; }

lose_data() {
  systemctl stop etcd
  rm -r /var/lib/etcd/member
}

DROP_IN=/etc/systemd/system/etcd.service.d/50-site.conf

# drop_in LINE…: adds a site's own directives to etcd's unit.
drop_in() {
  printf '%s\n' "$@" >$DROP_IN
  systemctl daemon-reload
}

# Restarts etcd, and fails unless that start does.
fail_to_start() {
  systemctl reset-failed etcd
  if systemctl restart etcd; then return 1; fi
}

crash() {
  systemctl kill -s KILL etcd || :
  systemctl stop etcd
}

# damage FILE OPTION…: overwrites the part of a file in the member's directory that dd's options name.
damage() {
  file=$1
  shift
  systemctl stop etcd
  yes | dd "of=/var/lib/etcd/member/$file" "$@" conv=notrunc iflag=fullblock
  systemctl start --no-block etcd
}

# Overwrites the meta pages, so the revision cannot be read.
damage_database() { damage snap/db bs=4096 count=4; }

# Overwrites early entries of the Raft log. The database stays readable.
damage_log() { damage wal/0000000000000000-0000000000000000.wal bs=200 seek=3 count=1; }

# corrupt OLD NEW: changes a value in the running member's database, as a faulty disk would. Both have the same length.
corrupt() {
  offsets=$(grep -aboF "$1" /var/lib/etcd/member/snap/db | cut -d : -f 1 | grep .)
  for offset in $offsets; do
    printf %s "$2" | dd of=/var/lib/etcd/member/snap/db bs=1 seek="$offset" conv=notrunc status=none
  done
}

is_stored() { grep -qaF "$1" /var/lib/etcd/member/snap/db; }

has_failed() { test "$(systemctl show etcd -p Result --value)" != success; }

# hold_start: etcd's next start waits until /run/etcd-hold is gone, and creates /run/etcd-held meanwhile.
hold_start() {
  mkdir -p /etc/systemd/system/etcd.service.d
  cat >/etc/systemd/system/etcd.service.d/hold.conf <<'END'
[Service]
ExecStartPre=+/bin/sh -c 'while [ -e /run/etcd-hold ]; do : >/run/etcd-held; sleep 0.1; done'
END
  systemctl daemon-reload
  rm -f /run/etcd-held
  : >/run/etcd-hold
}

release_start() { rm /run/etcd-hold; }

# runs_with VARIABLE=VALUE
runs_with() { grep -qzx "$1" "/proc/$(pgrep -x etcd)/environ"; }

# runs_version VERSION
runs_version() { etcdctl endpoint status | grep -F ", $1,"; }

# has_key KEY
has_key() { etcdctl get "$1" --keys-only | grep -x "$1"; }

# The member itself has the key that the script has written first.
has_kept_key() { [ "$(etcdctl get kept --consistency s --print-value-only)" = yes ]; }

# assert_value KEY VALUE: the member has it, and accepts a write.
assert_value() { test "$(etcdctl get "$1" --print-value-only)" = "$2" && etcdctl put writable yes; }

# write NAME: stores the key app/NAME.
write() { etcdctl put "app/$1" yes; }

# assert_keys NAME…: the member has exactly these keys under app/, in this order, and accepts a write.
assert_keys() {
  found=$(etcdctl get app/ --prefix --keys-only | sed 's,^app/,,' | xargs)
  if [ "$found" != "$*" ]; then echo "the keys are: $found" >&2 && return 1; fi
  etcdctl put writable yes
}

# The steps of docs/access.md, up to the last one.
create_users() {
  etcdctl user add root
  etcdctl user grant-role root root
  etcdctl user add patroni
  etcdctl role add patroni
  etcdctl role grant-permission patroni --prefix readwrite app/
  etcdctl user grant-role patroni patroni
}

# Gives the backups a file system of their own, and fills it with the file `filler`.
fill_backup_folder() {
  mkdir -p /var/backups/etcd
  mount -t tmpfs -o size=16m tmpfs /var/backups/etcd
  fallocate -l 16M /var/backups/etcd/filler
}

# Lists the private keys in the places that quorate writes to.
private_keys() { grep -rls 'PRIVATE KEY' /etc/etcd /var/lib/quorate-* | sort; }
