# It has joined. If it ever loses its data, it must not start as a new member.
set -e
temp=/etc/default/.etcd.new.$$
other_lines >"$temp"
echo "ETCD_INITIAL_CLUSTER=\"$own_entry\"" >>"$temp"
echo 'ETCD_INITIAL_CLUSTER_STATE="existing"' >>"$temp"
chmod 0644 "$temp"
sync "$temp"
mv -f "$temp" /etc/default/etcd
