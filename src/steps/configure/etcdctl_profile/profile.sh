@HEADER@, with the certificates in /etc/etcd.
# Your own flags and ETCDCTL_ variables come first.
etcdctl() (
  if [ -r @KEY@ ]; then
@EXPORT_API@
    export ETCDCTL_ENDPOINTS="${ETCDCTL_ENDPOINTS-@URL@}"
    export ETCDCTL_CACERT="${ETCDCTL_CACERT-@CA@}"
    export ETCDCTL_CERT="${ETCDCTL_CERT-@CERT@}"
    export ETCDCTL_KEY="${ETCDCTL_KEY-@KEY@}"
  fi
  for word; do
    case $word in
      --) break ;;
      --endpoints | --endpoints=*) unset ETCDCTL_ENDPOINTS ;;
      --cacert | --cacert=*) unset ETCDCTL_CACERT ;;
      --cert | --cert=*) unset ETCDCTL_CERT ;;
      --key | --key=*) unset ETCDCTL_KEY ;;
    esac
  done
  exec etcdctl "$@"
)
