systemctl disable -q --now quorate-backup.timer 2>/dev/null
systemctl stop quorate-backup.service 2>/dev/null
rm -f "$@"
systemctl daemon-reload
