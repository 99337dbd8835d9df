# Collects what could explain a failure of etcd, one fact per line. Read-only.
# $data is the data directory, $own the member's address, and the arguments are the other members'.
property() { systemctl show etcd -p "$1" --value; }
systemctl show etcd -p ActiveState,SubState,Result,FreezerState,ConditionResult,ConditionTimestampMonotonic | sed 's/^/unit /'
pid=$(property MainPID) id=$(property InvocationID) user=$(property User)

# The log of this start. If systemd has just restarted etcd, the previous start has the reason.
read -r now _ </proc/uptime
began=$(property ExecMainStartTimestampMonotonic)
if [ "$pid" != 0 ] && [ "$(property NRestarts)" != 0 ] && [ $((${now%.*} - began / 1000000)) -lt 10 ]; then
  # SD_MESSAGE_UNIT_PROCESS_EXIT in sd-messages.h.
  previous=$(journalctl -b UNIT=etcd.service MESSAGE_ID=98e322203f7a4ed290d09fe03c09fe15 -n 1 -o export |
    sed -n 's/^INVOCATION_ID=//p')
  [ -z "$previous" ] || [ -z "$(why_ended etcd "$previous")" ] || id=$previous
fi
if [ -n "$id" ]; then
  why_ended etcd "$id" | sed 's/^/fatal /'
  start_log etcd "$id" -n 60 | cut -c -3000 | sed 's/^/log /'
fi
[ "$pid" = 0 ] || sed -n 's/^State:[[:space:]]*/process /p' "/proc/$pid/status"

# The unit, its drop-ins and its environment files.
systemctl cat etcd 2>/dev/null |
  awk '/^# \// && NF == 2 { file = $2 } /^[A-Za-z]+ *=/ { print "directive", file, $0 }'
property EnvironmentFiles | while read -r file _; do
  [ ! -r "$file" ] || awk '/^[ \t]*[A-Za-z_0-9]+ *=/ { print "variable", FILENAME, $0 }' "$file"
done

as_etcd() { setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups -- "$@"; }
# path TEST PATH: prints PATH and its parents, and whether etcd's user passes the test.
path() {
  [ -e "$2" ] || return 0
  at=$2 test=$1 denied=
  while [ -n "$at" ]; do
    echo "path $(stat -L -c '%a %U:%G' "$at") $at"
    ! as_etcd test ! "$test" "$at" 2>/dev/null || denied=$at
    at=${at%/*} test=-x
  done
  [ -z "$denied" ] || echo "denied $denied"
  findmnt -rno VFS-OPTIONS,TARGET -T "$2" | tail -n 1 | while read -r options mount; do
    case $1,$options, in -w,ro,*) echo "mount ro $mount" ;; -x*,noexec,*) echo "mount noexec $mount" ;; esac
  done
  case $(lsattr -d "$2" 2>/dev/null | cut -d ' ' -f 1) in *[ia]*) echo "immutable $2" ;; esac
}
program=$(property ExecStart | sed -n '1s/^{ path=\([^ ]*\) .*/\1/p')
path -x "$program"
[ ! -e "$program" ] || echo "program $(stat -L -c %s "$program") $program"
for file in /etc/etcd/ca.pem /etc/etcd/kubernetes.pem /etc/etcd/kubernetes-key.pem; do path -r "$file"; done
for file in '' /member/wal /member/snap /member/snap/db; do path -w "$data$file"; done
if [ -e "$data/member/snap/db" ]; then
  awk -v inode="$(stat -c %i "$data/member/snap/db")" '{ split($6, id, ":") } id[3] == inode { print $5 }' /proc/locks |
    while read -r holder; do
      [ ! -e "/proc/$holder/cgroup" ] || grep -qs '/etcd\.service$' "/proc/$holder/cgroup" ||
        echo "locked $holder $(cat "/proc/$holder/comm")"
    done
fi

# The network. 094C is port 2380, and 0A a listening socket.
! cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -qE '^ *[0-9]+: [0-9A-F]+:094C [^ ]+ 0A ' || echo 'listens yes'
{ nft --stateless list ruleset || iptables-save; } 2>/dev/null | grep -iwE 'drop|reject' | head -n 40 |
  sed 's/^[[:space:]]*/firewall /'
ip rule 2>/dev/null | sed 's/^[0-9]*:[[:space:]]*/rule /'
for peer; do
  route "$own" "$peer"
  ip neighbor show to "$peer" nud permanent 2>/dev/null | sed 's/^/neighbor /'
  # shellcheck disable=SC2016 # bash expands $0
  error=$(timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/2380"' "$peer" 2>&1) ||
    echo "unreached $peer ${error##*: }" &
done
wait
