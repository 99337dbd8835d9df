set -e
temp=/etc/default/.etcd.new.$$
other_lines >"$temp"
chmod --reference=/etc/default/etcd "$temp"
ln /etc/default/etcd "/etc/default/etcd.$(date -u +%Y%m%dT%H%M%SZ)"
put_in_place "$temp" /etc/default/etcd
