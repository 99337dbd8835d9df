if systemctl show -p ExecStart scratch | grep -q etcd; then
  systemctl stop scratch
  systemctl reset-failed scratch 2>/dev/null
fi
[ ! -d /root/scratch/member/wal ] || rm -r /root/scratch/member
rmdir /root/scratch 2>/dev/null || :
