# The argument, if any, is the process ID of an etcd that was just seen active.
ActiveState=active MainPID=${1:-none}
[ -e "/proc/$MainPID/exe" ] || { ActiveState=''; eval "$(systemctl show etcd -p ActiveState,MainPID)"; }
echo "ActiveState=$ActiveState"
uptime=$(awk '{ sub(/.*\) /, ""); start[NR] = $20 }
  END { if (NR == 2) print "running for", (start[2] - start[1]) / 100, "s" }' \
  "/proc/$MainPID/stat" /proc/self/stat 2>/dev/null)
[ -z "$uptime" ] || echo "$uptime"
# Only an etcd that is younger than 10 s can be in a restart loop.
case $uptime in 'running for '[0-9][.\ ]*) systemctl show etcd -p NRestarts ;; esac
