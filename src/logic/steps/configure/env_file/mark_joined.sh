set -e
temp=/etc/default/.etcd.new.$$
{
  other_lines
  echo "$joined_comment"
  echo "ETCD_INITIAL_CLUSTER=\"$own_entry\""
  echo 'ETCD_INITIAL_CLUSTER_STATE="existing"'
} >"$temp"
chmod --reference=/etc/default/etcd "$temp"
put_in_place "$temp" /etc/default/etcd
