# The last line for a key wins, so there must be no others.
[ "$(grep -cxF -e "ETCD_INITIAL_CLUSTER=\"$own_entry\"" -e 'ETCD_INITIAL_CLUSTER_STATE="existing"' /etc/default/etcd),$(
  grep -cE '^[[:space:]]*ETCD_INITIAL_CLUSTER(_STATE)?[[:space:]]*=' /etc/default/etcd)" = 2,2 ] ||
  { echo 'without its data, this member would start as a new one'; exit "$outdated"; }
