rm -f /root/status /root/leader /root/term /root/up /root/index
