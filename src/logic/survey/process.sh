shares_network() { [ "/proc/$1/ns/net" -ef /proc/self/ns/net ]; }

# Corrects $main if a script or a container runtime has started etcd, or if it has other ports. An
# etcd counts if it has the cluster's data directory; without a cluster file, any etcd does.
find_etcd() {
  ! is_etcd "$main" || return 0
  # shellcheck disable=SC2013 # these paths have no spaces
  for pid in $(grep -ls '^etcd' /proc/[0-9]*/comm); do
    pid=${pid#/proc/} && pid=${pid%/comm}
    is_etcd "$pid" || continue
    case $(readlink "/proc/$pid/cwd") in /var/tmp/quorate-*) continue ;; esac
    if [ -n "$own_address" ] && ! grep -qs '^[^:]*:[^:]*:/system.slice/etcd\.service$' "/proc/$pid/cgroup"; then
      # By default, each member has a directory of its own name.
      case $data in *.etcd) dir="${data%/*}/*.etcd" ;; *) dir=$data ;; esac
      find "/proc/$pid/fd" -lname "$dir/member/snap/db" -o -lname "*/$own_name.etcd/member/snap/db" 2>/dev/null | grep -q . || continue
      # A pod may have the same path in its own file system. It matters only if it has etcd's ports.
      [ "$main" -gt 0 ] || [ -n "$has_listener" ] || shares_network "$pid" || continue
    fi
    main=$pid
    return
  done
}

# setting FLAG VARIABLE: a flag wins over its variable, and a configuration file over both.
setting() {
  if [ -n "$config" ]; then
    echo "$config" | tr -d "\"'\r" | sed -n "s/^ *$1: *\([^ ,#]*\).*/\1/p" | head -n 1
  else
    printf '%s\n' "$started" | while IFS= read -r line; do
      case $line in
        "process-arg -$1" | "process-arg --$1") IFS= read -r line && printf '%s\n' "${line#process-arg }" && break ;;
        "process-arg -$1="* | "process-arg --$1="* | "process-env $2="*) printf '%s\n' "${line#*=}" && break ;;
      esac
    done
  fi
}

# is_own_unit UNIT: whether the unit runs nothing but the process $main, so that quorate may stop it. An etcd
# that was started from a login, cron or supervisor is in their unit.
is_own_unit() {
  [ "$1" != etcd.service ] || return 0
  # Without a main process, a unit such as rc-local.service has only left etcd behind. An init script has none either.
  case $1 in
    *etcd*) ;;
    *) [ "$(systemctl show -p MainPID --value "$1")" -gt 0 ] || return 1 ;;
  esac
  # shellcheck disable=SC2013 # one number on each line
  for sibling in $(grep -lsF "/$1" /proc/[0-9]*/cgroup | cut -d / -f 3); do
    [ "$sibling" != "$main" ] || continue
    sibling_exe=$(readlink "/proc/$sibling/exe") || continue
    sibling_exe=${sibling_exe% (deleted)}
    # A start script may stay etcd's parent, and pass on its output.
    case ${sibling_exe##*/} in sh | dash | bash | su | sudo | runuser | flock | tee | logger) ;; *) return 1 ;; esac
  done
}

# read_words FILE: prints each word of a list in /proc on one line.
read_words() { tr '\n\0' ' \n' <"$1"; }

# Prints the facts of the process $main, and sets $own to its data directory, $wal to its wal-dir, and $own_unit.
# Fails if there is no such process.
describe_process() {
  [ "$main" -gt 0 ] && exe=$(readlink "/proc/$main/exe") && [ "${exe#*/systemd/}" = "$exe" ] || return 1
  own_unit=
  while read -r line; do
    case $line in
      */system.slice/*.service)
        if is_own_unit "${line##*/}"; then own_unit=${line##*/} && echo "process-unit $own_unit"; else echo "process-shared-unit ${line##*/}"; fi ;;
      # A login session, unless it is a user's container.
      */user.slice/*.scope | */user.slice/*.service)
        [ ! "/proc/$main/root" -ef / ] || echo "process-shared-unit ${line##*/}" ;;
      *) continue ;;
    esac
    break
  done <"/proc/$main/cgroup"
  started=$(
    # The first word is the program. The shell's read joins all words, so it shows whether there are any others.
    read -r words <"/proc/$main/cmdline"
    [ "$words" = "$exe" ] || read_words "/proc/$main/cmdline" | {
      read -r _ && while IFS= read -r word; do printf 'process-arg %s\n' "$word"; done
    }
    read_words "/proc/$main/environ" | while IFS= read -r word; do
      case $word in ETCD_*) printf 'process-env %s\n' "$word" ;; esac
    done
  )
  printf '%s\n' "$started"
  if [ -z "$own_unit" ] || [ -e "/run/systemd/transient/$own_unit" ]; then
    echo "process-launch $(stat -c %U "/proc/$main") $(readlink "/proc/$main/cwd")"
  fi
  config=
  case $started in *config-file* | *CONFIG_FILE=?*)
    file=$(setting config-file ETCD_CONFIG_FILE)
    case $file in /*) file=root$file ;; *) file=cwd/$file ;; esac
    config=$(head -c 100000 "/proc/$main/$file")
    echo "$config" | base64 -w 3000 | sed 's/^/process-config /' ;;
  esac
  own=$(setting data-dir ETCD_DATA_DIR)
  if [ -z "$own" ]; then
    own=$(setting name ETCD_NAME)
    own=${own:-default}.etcd
  fi
  case $own in /*) ;; *) own=$(realpath -ms "$(readlink "/proc/$main/cwd")/$own") ;; esac
  echo "process-data $own"
  case $started$config in *wal-dir* | *WAL_DIR*) wal=$(setting wal-dir ETCD_WAL_DIR) ;; *) wal= ;; esac
  case $wal in '' | /*) ;; *) wal=$(realpath -ms "$(readlink "/proc/$main/cwd")/$wal") ;; esac
  [ -z "$wal" ] || echo "process-wal $wal"
  shares_network "$main" || echo 'process-network private'
  for tool in etcdctl etcdutl; do
    [ ! -x "/proc/$main/root${exe%/*}/$tool" ] || echo "process-tool $tool"
  done
  # The kernel resolves links, and /opt is one on an immutable system.
  ! [ "${exe%/*/*}" -ef /opt/etcd ] || exe=/opt/etcd${exe#"${exe%/*/*}"}
  # If it has ended meanwhile, the lines above are incomplete.
  [ ! -e "/proc/$main/exe" ] || echo "process $main $exe"
}

# report_other_settings FILE…: notes that a unit with these environment files does not read quorate's.
report_other_settings() {
  case " $* " in *' /etc/default/etcd '*) ;; *) echo 'process-settings other' ;; esac
}
