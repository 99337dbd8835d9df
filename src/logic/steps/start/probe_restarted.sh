# Accurate to one 10 ms tick: etcd's start time is compared with that of a new process.
age=$(awk '{ sub(/.*\) /, ""); age = $20 - age } END { printf "%.0f", age }' \
  "/proc/$MainPID/stat" /proc/self/stat)
[ $(($(date +%s%N) / 1000000 - age * 10)) -ge "$restart_since_ms" ] ||
  { echo 'etcd has not been restarted yet'; exit 1; }
