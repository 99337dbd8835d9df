# shellcheck disable=SC2154 # the caller sets $user, $starter and $data
# What a checklist reads besides: the user's own files, misplaced ones, a start that has ended, and etcd's writes.
home=$(getent passwd "$user") && home=${home%:*} && home=${home##*:}
set -- "$home" "$home/$starter" "$home"/*.pem /etc /etc/profile.d/etcdctl.sh /run/systemd/units "$data"/member/wal/*.wal
