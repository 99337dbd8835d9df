is_etcd() {
  [ "$1" != 0 ] || return 1
  # shellcheck disable=SC3013 # every sh has -ef
  for exe in /usr/bin/etcd /opt/etcd/current/etcd; do [ ! "/proc/$1/exe" -ef "$exe" ] || return 0; done
  exe=$(readlink "/proc/$1/exe") || return 1
  case ${exe##*/} in etcdctl* | etcdutl*) return 1 ;; etcd*) ;; *) return 1 ;; esac
}
