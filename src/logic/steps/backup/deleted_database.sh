# shellcheck disable=SC2154 # the caller sets $pid
# etcd opens its database by name for a snapshot. A deleted one is reachable only through the process.
# This descriptor keeps it even if etcd exits meanwhile.
db=$(find "/proc/$pid/fd" -lname '*/member*/snap/db*' -print -quit)
[ -n "$db" ] || fail 'etcd no longer has its deleted database open'
exec 7<"$db"
db=/proc/self/fd/7
