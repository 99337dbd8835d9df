is_etcd() {
  exe=$(readlink "/proc/$1/exe") || return 1
  case ${exe##*/} in etcdctl* | etcdutl*) return 1 ;; etcd*) ;; *) return 1 ;; esac
}
