! has_rules || { echo 'a rule of the split is left'; exit 1; }
! systemctl is-active -q quorate-split.timer || { echo 'its timer is still active'; exit 1; }
