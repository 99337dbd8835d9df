# Comments and your own settings stay.
[ ! -e /etc/default/etcd ] || other_lines >>"$temp"
