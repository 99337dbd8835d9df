systemctl try-restart "$timer" && systemctl is-active -q "$timer"
