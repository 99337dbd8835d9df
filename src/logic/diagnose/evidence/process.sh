# What etcd runs with. Follows unit.sh, and sets $user and $program.
user=$(property User)
program=$(property ExecStart | sed -n '1s/^{ path=\([^ ]*\) .*/\1/p')
if [ "$pid" != 0 ]; then
  sed -En 's/^Max (cpu time|file size|data size|open files|address space) +([^ ]+) .*/limit \2 \1/p' "/proc/$pid/limits"
fi

# The unit and its slice, systemd's defaults, and the environment.
{ systemctl cat etcd; systemctl cat "$(property Slice)"; systemd-analyze cat-config systemd/system.conf; } 2>/dev/null |
  awk '/^# \// && NF == 2 { file = $2 } /^[A-Za-z]+ *=/ { print "directive", file, $0 }'
property EnvironmentFiles | while read -r file _; do
  [ ! -r "$file" ] || awk '/^[ \t]*[A-Za-z_0-9]+ *=/ { print "variable", FILENAME, $0 }' "$file"
done
systemctl show-environment | grep -vE '^(LANG|LANGUAGE|LC_[A-Z]*|PATH)=' | sed 's/^/variable systemd /'
[ ! -s /etc/ld.so.preload ] || echo "preload $(tr '\n' ' ' </etc/ld.so.preload)"
! groups=$(id -Gn "${user:-root}" 2>/dev/null) || echo "groups $user $groups"
