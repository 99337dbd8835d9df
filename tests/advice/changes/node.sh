# Functions for the scripts about changes and refusals, on a machine.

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

# Makes this member a cluster of one, with the same cluster ID.
force_new_cluster() {
  echo ETCD_FORCE_NEW_CLUSTER=true >>/etc/default/etcd
  systemctl restart etcd
  sed -i /FORCE_NEW/d /etc/default/etcd
  systemctl restart etcd
}

# Types the password "secret" for a new user, and for `--user root`.
etcdctl() {
  case "$*" in
    'user add '*) echo secret | timeout 60 etcdctl "$@" --interactive=false ;;
    '--user root '*) ETCDCTL_PASSWORD=secret timeout 60 etcdctl "$@" ;;
    *) timeout 60 etcdctl "$@" ;;
  esac
}
