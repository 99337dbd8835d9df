for unit in $units; do
  case $(systemctl is-active "$unit") in inactive | failed) ;; *) echo "$unit is not stopped"; exit 1 ;; esac
  [ "$(systemctl is-enabled "$unit" 2>/dev/null)" != enabled ] || { echo "$unit starts at boot"; exit 1; }
done
! is_etcd "$pid" || { echo "etcd runs as process $pid"; exit 1; }
[ -e "$note" ] || { echo "$note does not exist"; exit 1; }
