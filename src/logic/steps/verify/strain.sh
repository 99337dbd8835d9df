# Prints the signs of strain that etcd's log and the kernel have seen in the last five minutes. Read-only.
pid=$(systemctl show etcd -p MainPID --value)
[ "${pid:-0}" != 0 ] || pid=$(grep -lsx etcd /proc/[0-9]*/comm | cut -d / -f 3 | head -n 1)
[ -n "$pid" ] || exit 0
awk '{ sub(/.*\) /, ""); start[NR] = $20 }
  END { if (NR == 2) print "uptime", int((start[2] - start[1]) / 100) }' "/proc/$pid/stat" /proc/self/stat
# The share of time in which etcd has waited, from the kernel's pressure stall information.
group=$(sed -n 's|^0::/\(..*\)|\1|p' "/proc/$pid/cgroup")
for resource in ${group:+cpu io}; do
  cat "/sys/fs/cgroup/$group/$resource.pressure" "/sys/fs/cgroup/unified/$group/$resource.pressure" 2>/dev/null |
    sed -n "s/^some /$resource /p"
done
now=$(date +%s)
timeout 2 journalctl --boot "_PID=$pid" --since "@$((now - 300))" --quiet --no-pager --no-hostname -o short-unix |
  grep -E 'slow fdatasync|sync duration of|heartbeat on time|i/o timeout|Client.Timeout' | tail -n 100 | cut -c -1000 |
  awk -v now="$now" '{ age = now - int($1); sub(/^[^ ]* [^ ]* /, ""); print "log", (age > 0 ? age : 0), $0 }'
