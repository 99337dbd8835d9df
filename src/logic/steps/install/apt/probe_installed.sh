state=$(dpkg-query -W -f '${Package}:${db:Status-Status} ' etcd-server etcd-client 2>/dev/null)
for p in etcd-server etcd-client; do
  case $state in
    *$p:installed*) ;;
    *$p:*) state=${state#*"$p":}; echo "package $p: ${state%% *}"; exit 1 ;;
    *) echo "package $p: not installed"; exit 1 ;;
  esac
done
