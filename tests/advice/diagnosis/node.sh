# Functions for the scripts that follow a diagnosis, on a machine.
DROP_IN=/etc/systemd/system/etcd.service.d/50-site.conf

# drop_in LINE…: adds a site's own directives to etcd's unit.
drop_in() {
  printf '%s\n' "$@" >$DROP_IN
  systemctl daemon-reload
}

# override VARIABLE=VALUE…: a site's own settings, which etcd reads after /etc/default/etcd.
override() {
  printf '%s\n' "$@" >/etc/default/etcd-site
  drop_in '[Service]' EnvironmentFile=/etc/default/etcd-site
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

# assert_value KEY VALUE: the member has it, and accepts a write.
assert_value() { test "$(etcdctl get "$1" --print-value-only)" = "$2" && etcdctl put writable yes; }
