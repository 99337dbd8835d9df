# The argument, if any, is the process ID of an etcd that was just seen active.
ActiveState=active MainPID=${1:-none} NRestarts=
[ -e "/proc/$MainPID/exe" ] || { ActiveState=''; eval "$(systemctl show etcd -p ActiveState,MainPID,NRestarts)"; }
echo "ActiveState=$ActiveState"
ticks=$(age_in_ticks "$MainPID") || exit 0
printf 'running for %d.%02d s\n' $((ticks / 100)) $((ticks % 100))
# Only an etcd that is younger than 10 s can be in a restart loop.
[ "$ticks" -ge 1000 ] || echo "NRestarts=${NRestarts:-$(systemctl show etcd -p NRestarts --value)}"
