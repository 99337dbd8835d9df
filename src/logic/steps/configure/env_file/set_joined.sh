  sed -i -e "s|^ETCD_INITIAL_CLUSTER=.*|$joined_comment\nETCD_INITIAL_CLUSTER=\"$own_entry\"|" \
    -e 's|^ETCD_INITIAL_CLUSTER_STATE=.*|ETCD_INITIAL_CLUSTER_STATE="existing"|' "$temp"
