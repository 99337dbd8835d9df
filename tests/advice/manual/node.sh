# Functions for the scripts that follow the manual, on a machine.

# write NAME: stores the key app/NAME.
write() { etcdctl put "app/$1" yes; }

# assert_keys NAME…: the member has exactly these keys under app/, in this order, and accepts a write.
assert_keys() {
  found=$(etcdctl get app/ --prefix --keys-only | sed 's,^app/,,' | xargs)
  if [ "$found" != "$*" ]; then echo "the keys are: $found" >&2 && return 1; fi
  etcdctl put writable yes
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

has_failed() { test "$(systemctl show etcd -p Result --value)" != success; }

# adapt_steps USER PREFIX [OPTION]: runs the current block, which is written for Patroni, for another application.
adapt_steps() {
  eval "$(printf '%s\n' "$ADVICE" | sed "s/user add patroni/& ${3-}/; s/patroni/$1/g; s,/service/SCOPE/,$2,")"
}
