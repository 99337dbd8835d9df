systemctl start --no-block etcd
for _ in $(seq 50); do
  read_unit
  case $ActiveState in
    activating) sleep 0.2 ;;
    active) can_read && exit 0; break ;;
    *) echo "etcd has stopped: it was removed from the cluster, or cannot start"; exit 1 ;;
  esac
done
