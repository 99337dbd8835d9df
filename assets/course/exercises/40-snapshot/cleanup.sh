systemctl stop scratch 2>/dev/null
systemctl reset-failed scratch 2>/dev/null
rm -rf /root/scratch
