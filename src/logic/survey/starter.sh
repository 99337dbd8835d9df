# The program's name, which may have its version.
etcd_program='etcd(-?v?[0-9][0-9.]*)?'

# runs_etcd [FILE]: whether a line has etcd as its command, or with etcd's own flags.
runs_etcd() {
  before='^|[;&|(]|(command|ExecStart) *=|@reboot( +[a-z]+)?|(exec|nohup|setsid|sudo|then|do) '
  grep -Isv '^[[:space:]]*#' "$@" | sed -e :a -e '/\\$/{N;s/\\\n//;ba' -e '}' | grep -qE \
    -e "($before)[[:space:]]*([^[:space:]=]*/)?${etcd_program}[[:space:]]*(\$|[&>|;\\\\]|[[:space:]]-|[[:space:]][\$])" \
    -e "(bin/|[[:space:]\"'])${etcd_program}[[:space:]]+--?(name|data-dir|config-file|listen-|initial-|advertise-)" \
    -e "(/$etcd_program|[\$][{]?ETCD[A-Z_]*[}]?)[\"']?[[:space:]]+--?(config-file|listen-|advertise-)"
}

# starts_etcd COMMAND: by itself, or through a script that it names.
starts_etcd() {
  case $1 in *etcd*) ! printf '%s\n' "$1" | runs_etcd || return 0 ;; esac
  for word in $1; do
    word=/${word#*/}
    word=${word%%[\"\';\&|)]*}
    [ -f "$word" ] || continue
    [ -x "$word" ] || [ "${word%.sh}" != "$word" ] || continue
    ! { grep -Isq etcd "$word" && runs_etcd "$word"; } || return 0
  done
  return 1
}

# find_starters FILE…: prints the lines that start etcd. It quotes none, as they may have secrets.
find_starters() (
  for file; do
    shift
    case $file in */etcd.service) continue ;; */rc.local) [ -x "$file" ] || continue ;; esac
    [ ! -f "$file" ] || set -- "$@" "$file"
  done
  set -f
  awk '
    /^[ \t]*[#;]/ { next }
    FNR == 1 || !continues { first = FNR; command = "" }
    { continues = sub(/\\$/, ""); command = command $0 }
    continues { next }
    FILENAME ~ /\.service$/ { if (command ~ /^ExecStart=.*(etcd|\.sh)/) print "unit", first, FNR, FILENAME, command; next }
    FILENAME ~ /supervisor/ { if (command ~ /^command *=/) print "supervisor", first, FNR, FILENAME, command; next }
    command ~ /etcd|\// { print "line", first, FNR, FILENAME, command }' "$@" </dev/null |
    while read -r kind first last file command; do
      ! starts_etcd "$command" || echo "starter $kind $first $last $file"
    done
)

# find_dependents UNIT: prints the units that stop with etcd's UNIT, or start it although it is disabled.
find_dependents() {
  systemctl show -p RequiredBy,BoundBy,ConsistsOf,WantedBy,UpheldBy,TriggeredBy "$1" | while IFS='=' read -r relation units; do
    for unit in $units; do
      case $relation,$unit in
        *.target) continue ;;
        # The new member gets the name etcd.service, so starting that does no harm.
        RequiredBy,* | BoundBy,* | ConsistsOf,*) [ "$1" != etcd.service ] || systemctl is-active -q "$unit" || continue ;;
        *) [ "$1" != etcd.service ] || continue ;;
      esac
      if systemctl is-active -q "$unit" || [ "$(systemctl is-enabled "$unit" 2>/dev/null)" = enabled ]; then
        echo "starter dependent $unit $1"
      fi
    done
  done | sort -u
}

# find_loop PID: prints the shell above that process whose command or script has an endless loop.
find_loop() {
  loop='(while (true|:|sleep [0-9.]+|\[ 1 \])|until [^;]*etcd[^;]*) *(;|$)'
  parent=$1
  while parent=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$parent/status" 2>/dev/null); do
    case $(readlink "/proc/$parent/exe") in */sh | */dash | */bash) ;; *) return 0 ;; esac
    # dash reads its script from descriptor 10, and bash from 255.
    for text in cmdline fd/10 fd/255; do
      [ -f "/proc/$parent/$text" ] || continue
      ! grep -qsaE "$loop" "/proc/$parent/$text" || { echo "starter loop $parent"; return; }
    done
  done
}

# is_usual_unit FILE: whether it is the package's unit or quorate's, whose settings the survey reads itself.
is_usual_unit() {
  grep -qxE 'EnvironmentFile=-?/etc/default/(etcd|%p)' "$1" &&
    grep -qxE 'ExecStart=(/usr/bin/etcd [$]DAEMON_ARGS|/opt/etcd/current/etcd[^-]*)' "$1"
}

# candidate_units FILE…: prints the unit files whose command has etcd in it, or names a script that has.
candidate_units() {
  commands=$(grep -Hs '^ExecStart=' "$@" </dev/null)
  programs=
  # A command may also name a huge log, or /proc/kmsg, which never ends.
  for path in $(printf '%s\n' "$commands" | grep -o '/[A-Za-z0-9_./-]*' | sort -u); do
    if [ -x "$path" ] || [ "${path%.sh}" != "$path" ]; then programs="$programs $path"; fi
  done
  # shellcheck disable=SC2086 # these paths have no spaces or wildcards
  scripts=$(grep -Isl -D skip -d skip etcd /dev/null $programs)
  printf '%s\n' "$commands" | grep -F -e etcd -e "${scripts:-etcd}" | cut -d : -f 1 | uniq
}

# find_other_units FOLDER…: prints the stopped services that would run etcd, enabled or not, apart from the usual one.
find_other_units() {
  last=
  for folder; do
    shift
    # /lib is often a link to /usr/lib.
    # shellcheck disable=SC3013 # dash has it
    [ ! -d "$folder" ] || [ "$folder" -ef "$last" ] || set -- "$@" "$folder"/*.service
    last=$folder
  done
  candidate_units "$@" | while read -r file; do
    unit=${file##*/}
    [ "$unit" != etcd.service ] || ! is_usual_unit "$file" || continue
    grep -qE "^ExecStart=.*/$etcd_program([^[:alnum:]_/.-]|\$)" "$file" ||
      (set -f && starts_etcd "$(grep '^ExecStart=' "$file")") || continue
    # A link with another name is an alias.
    [ ! -L "$file" ] || readlink -f "$file" | grep -qF "/$unit" || continue
    # It may run an unrelated etcd on other ports, whose data must stay where it is.
    case $unit in
      *@.service) ! systemctl is-active -q "${unit%.service}*" || continue ;;
      *) [ "$(systemctl show -p MainPID --value "$unit")" = 0 ] || continue ;;
    esac
    echo "other-unit $unit"
  done
}

# report_stray_data KNOWN…: reads the paths of databases, and prints their data directories. It leaves out the known
# ones, those that quorate has moved aside, and those that a running etcd has locked. Any user can choose a name in /tmp.
report_stray_data() {
  sort -u | while read -r file; do
    case $file in */aside.* | *.????????T??????Z* | /var/*/quorate* | *[!A-Za-z0-9_./@-]*) continue ;; esac
    for known; do
      # shellcheck disable=SC3013 # dash has it
      [ ! "$file" -ef "$known/member/snap/db" ] || continue 2
    done
    ! flock -sn "$file" true || echo "stray-data ${file%/member/snap/db}"
  done | head -n 10
}

# find_stray_data OWN: prints the other data directories near the top of the file system. A folder on NFS can hang.
find_stray_data() {
  # shellcheck disable=SC2016 # the inner shell expands them
  timeout 3 sh -c 'db=member/snap/db
  for base in /* /usr/local /var/lib/docker/volumes; do
    case $base in /bin | /dev | /lib* | /proc | /run | /sbin | /sys | /usr) continue ;; esac
    for file in "$base"/$db "$base"/*/$db "$base"/*/*/$db "$base"/*/*etcd*/*/$db; do
      [ ! -f "$file" ] || echo "$file"
    done
  done' | report_stray_data "$1"
}
