rm -f /root/mine.db
