count=0
while IFS= read -r line; do
  case $line in "ETCD_INITIAL_CLUSTER=$own_entry" | ETCD_INITIAL_CLUSTER_STATE=existing) count=$((count + 1)) ;; esac
done <<SETTINGS
$(read_settings /etc/default/etcd 'names=ETCD_INITIAL_CLUSTER(_STATE)?')
SETTINGS
[ $count = 2 ] || { echo 'without its data, this member would start as a new one'; exit "$outdated"; }
