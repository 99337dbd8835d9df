# logged_in COMMAND…: runs etcdctl in an empty environment, as it rejects a flag that is also set there.
# quorate sets $etcd_login if etcd needs a password. A pipe keeps that off every command line.
logged_in() {
  # shellcheck disable=SC2016 # the inner shell expands them
  printf '%s\n' "${etcd_login-}" | env -i PATH="$PATH" ETCDCTL_API=3 sh -c \
    'IFS= read -r login; [ -z "$login" ] || export ETCDCTL_USER="$login"; exec "$@"' sh "$@"
}
