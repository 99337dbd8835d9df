[ "$(systemctl is-active etcd)" != active ] || { echo 'etcd is running'; exit 1; }
systemctl is-active -q quorate-drill.timer || { echo 'there is no timer to restart it'; exit 1; }
