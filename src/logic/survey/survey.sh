# Prints the state of this node, one fact per line. Read-only.
echo "survey 1"
echo "clock $(date +%s.%N)"
has_apt() { command -v apt-get && command -v dpkg-query; } >/dev/null
main=0 state=unknown files= has_listener=
show_unit() {
  systemctl show etcd -p LoadState,ActiveState,Result,UnitFileState,MainPID,NRestarts,NeedDaemonReload,DropInPaths,EnvironmentFiles
}
properties=$(show_unit)
case $properties in *ActiveState=active*) ;; *) ! await_restart || properties=$(show_unit) ;; esac
case $properties in *ActiveState=activating*) ! await_crash || properties=$(show_unit) ;; esac
for line in $properties; do
  case $line in
    EnvironmentFiles=*) files="$files ${line#*=}"; continue ;;
    MainPID=*) main=${line#MainPID=} ;;
    ActiveState=*) state=${line#ActiveState=} ;;
    *=*) ;;
    *) continue ;;
  esac
  echo "unit $line"
done
# systemd caches UnitFileState, and misses a link that was deleted by hand.
[ ! -L /etc/systemd/system/multi-user.target.wants/etcd.service ] || echo "bootlink there"
# Environment files after /etc/default/etcd override it.
for f in ${files#*/etc/default/etcd}; do
  read_settings "$f" prefix="override $f " 2>/dev/null
  grep -qsF "$f" /dev/null $(systemctl show etcd -p DropInPaths --value) || echo "unit-env $f"
done
firewall=$(read_firewall "$own_address")
echo "$firewall"
survey_addresses
# Open connections outlive a firewall's rules, so only new ones show whether a member can restart. etcd logs
# them as errors, so a running member tests them only if there is a reason to doubt.
if [ "$state" != active ] || [ -n "$firewall$has_other_source" ] || ! profile_is_managed; then
  (
    say=$(timeout 2 bash -c 'for to; do (
        why=$( (exec 3<>"/dev/tcp/$to/2380") 2>&1 ) && echo "reach $to open" && exit
        case $why in *refused*) echo "reach $to refused" ;; *) echo "reach $to unreachable ${why##*: }" ;; esac
      ) & done; wait' bash $peers 2>/dev/null)
    echo "$say"
    for to in $peers; do
      case $say in *"reach $to "*) ;; *) echo "reach $to timeout" ;; esac
      case $say in *"reach $to open"* | *"reach $to refused"*) ;; *) route "$own_address" "$to" ;; esac
      case $say in *"reach $to unreachable"*) ! is_blocked_here "$to" 2380 || echo blocked-here ;; esac
    done
  ) &
fi
( . /etc/os-release; echo "os ${ID:-unknown} ${VERSION_ID:-0} ${VERSION_CODENAME:-unknown}" )
[ -d /run/systemd/system ] || echo "missing systemd"
# A member that quorate has started has passed this check.
{ [ "$state" = active ] && profile_is_managed; } || systemctl --version | { read -r _ version _ && echo "systemd $version"; }
for tool in $tools; do command -v "$tool" >/dev/null || echo "missing $tool"; done
line=$(uname -nm)
echo "hostname ${line% *}"
echo "arch ${line##* }"
read -r machine </etc/machine-id && echo "machine $machine"
for f in /etc/ssh/ssh_host_*_key.pub; do
  read -r type key _ <"$f" && echo "hostkey $type $key"
done 2>/dev/null
at=$data
until [ -d "$at" ]; do at=${at%/*}; at=${at:-/}; done
apt_locks='/var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock'
read_statuses "$at/." /opt /opt/etcd $apt_locks $copied_files $generated_files "$data"/member/snap/db
load_status "$at/."
data_owner=$owner
# How often the disk has flushed its writes since boot, and for how long: etcd waits for that.
device=/sys/dev/block/$((device >> 8 & 4095)):$((device & 255 | device >> 12 & 1048320))
# Flushes are counted per disk, not per partition.
[ ! -e "$device/partition" ] || device=$device/..
if [ -r "$device/stat" ] && read -r line <"$device/stat"; then
  set -- $line
  [ $# -lt 17 ] || echo "flushes ${16} ${17}"
fi
df -PkT "$at" | while read -r _ type _ used free _ mount; do
  case $free in *[!0-9]*) continue ;; esac
  echo "disk $free $type"
  [ "$free" -lt "$min_free_kib" ] || continue
  # What `apt-get clean` would free there.
  cache=
  ! has_apt || eval "$(apt-config shell cache Dir::Cache::archives/d 2>/dev/null)"
  if [ -d "$cache" ] && [ "$(stat -c %d "$cache")" = "$(stat -c %d "$at")" ]; then
    cached=$(du -sk "$cache" | cut -f 1)
    echo "cached $cached"
    [ $((free + cached)) -lt "$min_free_kib" ] || continue
  fi
  # Where the space went: folders with more than a tenth of it, the innermost ones.
  timeout 5 du -xk "$mount" 2>/dev/null | awk -v used="$used" '$1 * 10 > used {
    size = $1; sub(/^[0-9]+[ \t]+/, "")
    if (index(last, $0 == "/" ? $0 : $0 "/") != 1) print "large", size, $0
    last = $0
  }' | sort -k 2 -rn | head -n 3
done

survey_packages() {
  packages=$(dpkg-query -W -f 'package ${Package} ${db:Status-Status} ${Version}\n${db:Status-Want} ${Package}\n' etcd etcd-server etcd-client 2>/dev/null)
  echo "$packages"
  set -- /var/lib/dpkg/updates/[0-9]*
  if [ -e "$1" ] ||
    grep -qE '^Status: install [a-z]+ (half-configured|unpacked|triggers-)' /var/lib/dpkg/status; then
    echo "dpkg broken"
  fi
  [ -s /etc/ssl/certs/ca-certificates.crt ] || echo nobundle
  is_installed() { [ "${packages#*"package $1 installed "}" != "$packages" ]; }
  if ! { is_installed etcd-server && is_installed etcd-client; } && ! [ -x /opt/etcd/current/etcd ]; then
    policy=$(apt-cache policy etcd etcd-server etcd-client 2>/dev/null)
    echo "$policy" | awk '/^[a-z]/ { name = $1; sub(":", "", name) }
      $1 == "Candidate:" { print "offer", name, $2; parts += name != "etcd" && $2 != "(none)" }
      END { if (parts == 2) print "lists there" }'
    grep -hsE '^[[:space:]]*(deb[[:space:]]|URIs:)' /etc/apt/sources.list /etc/apt/sources.list.d/*.list \
      /etc/apt/sources.list.d/*.sources | grep -qv cdrom: || echo nomirror
    # A pin is in the way only if it gives a version a negative priority.
    ! echo "$policy" | grep -qE '^ +[^ ]+ -[0-9]+$' ||
      grep -lsE '^Package:.*etcd' /etc/apt/preferences /etc/apt/preferences.d/* | sed 's/^/pinned /'
  fi
  held=$(for f in $apt_locks; do ! load_status "$f" || echo ":$inode:"; done)
  while read -r _ _ _ _ pid locked _; do
    case $held in *":${locked##*:}:"*) echo "lock $pid $(cat "/proc/$pid/comm" 2>/dev/null)" && break ;; esac
  done </proc/locks
  if [ -x /usr/bin/unattended-upgrade ]; then
    reboots='' when=''
    eval "$(apt-config shell reboots Unattended-Upgrade::Automatic-Reboot/b \
      when Unattended-Upgrade::Automatic-Reboot-Time 2>/dev/null)"
    # Without a time of day, the reboot follows the update, whose timer has a random delay.
    case "$reboots $when" in 'true '[0-9]*:*) echo "reboots $(date -u -d "@$(date -d "$when" +%s)" +%H:%M)" ;; esac
  fi
}
if has_apt; then survey_packages; else echo "noapt"; fi

# Configuration that should be the same on all nodes.
grep -lsi proxy /etc/apt/apt.conf /etc/apt/apt.conf.d/* | while read -r f; do
  echo "alike $f ($(sha256sum "$f" | cut -c1-8))"
done
sed -n -e 's/^nameserver[[:space:]]*/alike nameserver /p' \
  -e 's/[[:space:]]*#.*//; s|//[^/@]*@|//|; s/^deb[[:space:]]/alike deb /p' \
  -e 's/^URIs:[[:space:]]*/alike URIs /p; s/^Suites:[[:space:]]*/alike Suites /p' \
  /etc/resolv.conf /etc/apt/sources.list /etc/apt/sources.list.d/*.list /etc/apt/sources.list.d/*.sources 2>/dev/null

# Other processes on etcd's ports.
set --
[ "$main" -gt 0 ] ||
  set -- $(awk '$4 == "0A" && $2 ~ /:(094B|094C)$/ { print $10 }' /proc/net/tcp /proc/net/tcp6 2>/dev/null)
if [ $# -gt 0 ]; then
  has_listener=yes
  for pid in $(ls -l /proc/[0-9]*/fd 2>/dev/null | awk -v inodes="$*" '
    BEGIN { n = split(inodes, a); for (i = 1; i <= n; i++) want["socket:[" a[i] "]"] = 1 }
    /^\/proc/ { split($1, part, "/"); pid = part[3] }
    $NF in want { print pid }' | sort -u); do
    comm=
    read -r comm <"/proc/$pid/comm"
    # systemd itself listens for a socket unit.
    [ "$pid" != 1 ] || comm=$(systemctl list-sockets --no-legend | awk '$1 ~ /:23(79|80)$/ { print $2; exit }')
    # systemd may have restarted etcd since it was asked.
    grep -qs '/etcd\.service$' "/proc/$pid/cgroup" || [ ! -e "/proc/$pid/exe" ] || echo "port $pid ${comm:-systemd}"
    # Another unit may have started it.
    [ "$comm" != etcd ] || main=$pid
  done
fi
set --
for f in $copied_files; do
  [ -f "$f" ] && load_status "$f" || continue
  echo "mode $mode $f"
  set -- "$@" "$f"
done
# The user's own etcdctl, a large program, may be in the place of one of these.
for f in $generated_files; do
  [ -f "$f" ] && load_status "$f" && [ "$size" -lt 10000 ] || continue
  echo "mode $mode $f"
  set -- "$@" "$f"
done
[ $# = 0 ] || sha256sum "$@" 2>/dev/null | while read -r sum name; do
  case " $generated_files " in *" $name "*) echo "generated $sum $name" ;; *) echo "file $sum $name" ;; esac
done
survey_restrictions
# etcd listens on localhost.
has_localhost || echo "nolocalhost"
settings=
[ ! -e /etc/default/etcd ] || settings=$(read_settings /etc/default/etcd prefix='setting ' comments="^($key_list|$kept_list|$defaults)")
printf '%s\n' "$settings"
is_configured=
if profile_is_managed; then
  is_configured=yes
  echo "ours /etc/profile.d/etcdctl.sh"
else
  rc_local=/etc/rc.local
  [ ! -L $rc_local ] || rc_local=$(readlink -m $rc_local)
  find_starters "$rc_local" /etc/crontab /etc/cron.d/* /var/spool/cron/* /var/spool/cron/*tabs/* \
    /etc/supervisor/*.conf /etc/supervisor/conf.d/*.conf /etc/supervisord.conf /etc/supervisord.d/*.ini
  set -- /etc/systemd/system/*.wants/*@*.service
  for top in /etc /run /usr/local/lib /lib /usr/lib; do
    [ $top = /lib ] && [ /lib -ef /usr/lib ] || set -- "$@" $top/systemd/system/*.service $top/systemd/system/*.service.d/*.conf
  done
  find_units "$@"
  find_static_pods /etc/kubernetes/manifests/*
  find_stray_data "$data"
fi
[ -x /opt/etcd/current/etcd ] && echo "upstream $(readlink /opt/etcd/current)"
for f in /usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/etcdutl; do
  # quorate's own files here are links, and a script.
  [ -L $f ] || [ ! -f $f ] || { read -r line <$f; [ "${line#'#!'}" != "$line" ]; } || echo "program $f"
done
# An etcd.service here wins over the package's, and cannot be masked.
unit=/etc/systemd/system/etcd.service
if [ -e $unit ] && ! [ $unit -ef /dev/null ]; then
  read -r first <$unit
  case $first in "$unit_header"*) echo "oldunit ours" ;; *)
  # This is about the file alone, which may be moved aside. systemd would show it with its drop-ins, which stay.
  grep -qs '^\s*EnvironmentFile\s*=.*/etc/default/' $unit && grep -qs '^\s*ExecStart\s*=\s*/usr/bin/etcd ' $unit &&
    echo "oldunit fits" || echo "oldunit other" ;;
  esac
fi
[ -e /usr/bin/etcd ] && ! [ -x /usr/bin/etcd ] && echo "notexecutable $(stat -c %a /usr/bin/etcd)"
[ -w "$at" ] || echo "readonly $at"
if [ -d "$data" ] && [ "$data_owner" != etcd ]; then
  ls -A "$data"/ | grep -vxE "$data_dir_entries" | head -n 4 | while IFS= read -r name; do
    # An etcd that has failed at once leaves only its folder, such as default.etcd.
    case $name in
      *[!A-Za-z0-9_.-]*) ;;
      *.etcd) [ -n "$(find "$data/$name" ! -type d 2>&1 | head -n 1)" ] || { echo "empty-folder $name"; continue; } ;;
    esac
    printf 'others %s\n' "$name"
  done
fi
head_of() { printf %s $(od -An -v -tx1 -N 256 "$1" 2>/dev/null); }
if [ -d "$data"/member ] && ! has_no_data "$data"; then
  set -- "$data"/member/wal/*.wal
  echo "data $(head_of "$1")"
  # The first file of a log tells whether anybody has used the cluster; a running etcd tells more.
  case "$state ${1##*/}" in
    active*) ;;
    *' 0000000000000000-'*) head -c 32768 "$1" | base64 -w 3000 | sed 's/^/log /' ;;
  esac
elif mount=$(findmnt -no TARGET -T "$at") && mount=${mount##*"$newline"} && [ "$mount" != / ]; then
  # Only a private mount namespace sees what is underneath.
  ! unshare --mount sh -c 'umount -l "$0" && ls "$1"/member/wal/*.wal' "$mount" "$data" >/dev/null 2>&1 ||
    echo "hidden $mount"
fi
! load_status "$data"/member/snap/db || echo "db $size"
[ ! -r /etc/fstab ] || while read -r device target _ || [ -n "$device" ]; do
  case $device in '#'* | '') continue ;; esac
  case $target in /?*) target=${target%/} ;; *) continue ;; esac
  case $(readlink -m "$data")/ in "$target"/*) mountpoint -q "$target" || echo "unmounted $target" ;; esac
done </etc/fstab
[ ! -d "$state_dir" ] || echo "state there"
[ ! -e "$state_dir"/tls-switch ] || echo "tls-switch $(tls_progress "$state_dir"/tls-switch)"
[ ! -d "$state_dir"/old ] || echo "state interrupted"
[ ! -d /var/lib/quorate-exam ] || echo "state exam"
for f in "$data"/aside.restoring "$data"/aside.recovered.db "$data"/aside.moving "$state_dir"/restore.db; do
  [ ! -e "$f" ] || echo "leftover $f"
done
for f in "$state_dir"/departure-*; do
  [ -r "$f" ] && read -r line <"$f" && echo "departure $line"
done
for f in applied replaced restored backup; do
  [ -r "$state_dir"/$f ] && read -r line <"$state_dir"/$f && printf '%s %s\n' $f "$line"
done
[ ! -e "$fallback_backup_script" ] || backup_script=$fallback_backup_script
if [ -r "$backup_script" ]; then
  # The variables come before the functions, whose first line every version writes alike.
  header=$(sed '/^data=.* tools=.* reserve_kib=[0-9]*$/Q' "$backup_script")
  prefix=$(printf '%s\n' "$header" | sed -n '/^prefix=/{s///p;q;}')
  prunable=0
  for f in "$prefix"*_scheduled.db; do
    # A timer without a ledger deletes by name alone.
    [ -e "$f" ] && { [ ! -e "$backup_ledger" ] || grep -qF " $f" "$backup_ledger"; } && prunable=$((prunable + 1))
  done
  printf '%s\n' "$header" | base64 -w 3000 | sed "s/^/schedule $prunable /"
  [ ! -r "$backup_after" ] || base64 -w 3000 "$backup_after" | sed 's/^/schedule-after /'
fi
# The start may have timed out during this survey.
[ "$main" = 0 ] || [ -e "/proc/$main/exe" ] || await_restart
# The data directory in the node's own settings, or else the default of Debian's unit.
find_etcd
# In a restart loop, that may be the next start, which is about to crash too.
[ "$state" != activating ] || [ "$main" = 0 ] || await_crash
wal=
if describe_process; then
  # A masked or deleted unit names no files, whatever its process has read.
  case $own_unit,$is_configured,$properties in etcd.service,,*LoadState=loaded*) report_other_settings $files ;; esac
  if [ -z "$own_unit" ]; then
    find_loop "$main"
  elif [ "$own_unit" != etcd.service ] || [ -z "$is_configured" ]; then
    find_dependents "$own_unit"
  fi
  # In a container, the path may lead somewhere else.
  [ ! -d "/proc/$main/root$own" ] || [ "/proc/$main/root$own" -ef "$own" ] || own=/proc/$main/root$own
else
  case $settings in *'setting ETCD_DATA_DIR='*) own=${settings#*setting ETCD_DATA_DIR=} ;; *) own= ;; esac
  own=${own%%"$newline"*}
fi
own=${own:-/var/lib/etcd/default}
set -- "${wal:-$own/member/wal}"/*.wal
if [ "$own" -ef "$data" ]; then
  [ -z "$wal" ] || [ ! -e "$1" ] || echo "data $(head_of "$1")"
elif [ -d "$own/member" ]; then
  if [ -e "$1" ]; then
    echo "elsewhere $(head_of "$1") $own"
    copied=0
    [ "$(findmnt -no TARGET -T "$own")" = "$(findmnt -no TARGET -T "$at")" ] || copied=$(du -sk "$own/member" | cut -f 1)
    echo "elsewhere-size $copied $(stat -c %s "$own"/member/snap/db 2>/dev/null)"
  fi
fi
wait
echo "survey ends"
