[ "$(systemctl is-active etcd)" = active ] || { echo 'etcd is not running'; exit 1; }
! systemctl is-active -q quorate-drill.timer || { echo 'its timer is still active'; exit 1; }
