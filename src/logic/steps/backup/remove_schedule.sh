systemctl disable -q --now quorate-backup.timer 2>/dev/null
systemctl stop quorate-backup.service 2>/dev/null
for file; do [ ! -w "$file" ] || rm "$file"; done
systemctl daemon-reload
