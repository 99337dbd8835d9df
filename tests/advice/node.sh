# Functions for the scripts on a machine.

# Types the password "secret" for each new user, and for Patroni's login.
# Without a quorum, some commands would retry for minutes.
etcdctl() {
  case "$*" in
    *--no-password*) timeout 60 etcdctl "$@" ;;
    '--user patroni '*) timeout 60 etcdctl "$@" --password secret ;;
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
