# Prints the signs of strain that etcd's log and the kernel have seen in the last five minutes. Read-only.
# The argument, if any, is the process ID of an etcd that was just seen active.
pid=${1:-none}
[ -e "/proc/$pid/exe" ] || pid=$(systemctl show etcd -p MainPID --value)
[ "${pid:-0}" != 0 ] || pid=$(grep -lsx etcd /proc/[0-9]*/comm | cut -d / -f 3 | head -n 1)
[ -n "$pid" ] || exit 0
# The share of time in which etcd has waited, from the kernel's pressure stall information.
group=
while read -r line; do case $line in 0::/?*) group=${line#0::/} ;; esac; done <"/proc/$pid/cgroup"
for resource in ${group:+cpu io}; do
  for root in /sys/fs/cgroup /sys/fs/cgroup/unified; do
    read -r _ line <"$root/$group/$resource.pressure" && echo "$resource $line"
  done 2>/dev/null
done
! ticks=$(age_in_ticks "$pid") || echo "uptime $((ticks / 100))"
now=$(date +%s)
timeout 2 journalctl --boot "_PID=$pid" --since "@$((now - 300))" --quiet --no-pager --no-hostname -o short-unix |
  awk -v now="$now" '
    /slow fdatasync|sync duration of|heartbeat on time|i\/o timeout|Client.Timeout/ {
      age = now - int($1)
      sub(/^[^ ]* [^ ]* /, "")
      last[n++ % 100] = (age > 0 ? age : 0) " " substr($0, 1, 1000)
    }
    END { for (i = n > 100 ? n - 100 : 0; i < n; i++) print "log", last[i % 100] }'
