rm -f /root/events
