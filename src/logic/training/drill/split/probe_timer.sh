systemctl is-active -q quorate-split.timer || { echo 'there is no timer to heal the network'; exit 1; }
