# The program's name, which may have its version.
etcd_program='etcd(-?v?[0-9][0-9.]*)?'
# In a unit file: ExecStart=, and any line that may continue it, because it is no comment, section or directive.
exec_start='^\s*(ExecStart\s*=|[^[#;A-Z[:space:]]|[A-Z0-9_]+=)'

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
    case $file in */rc.local) [ -x "$file" ] || continue ;; esac
    [ ! -f "$file" ] || set -- "$@" "$file"
  done
  set -f
  awk '
    /^[ \t]*[#;]/ { next }
    FNR == 1 || !continues { first = FNR; command = "" }
    { continues = sub(/\\$/, ""); command = command $0 }
    continues { next }
    FILENAME ~ /supervisor/ { if (command ~ /^command *=/) print "supervisor", first, FNR, FILENAME, command; next }
    command ~ /etcd|\// { print "line", first, FNR, FILENAME, command }' "$@" </dev/null |
    while read -r kind first last file command; do
      ! starts_etcd "$command" || echo "starter $kind $first $last $file"
    done
)

# find_static_pods FILE…: prints the manifests that have etcd as their program. It reads only their words, which are
# the same in JSON and in each style of YAML. An API server's manifest mentions etcd too, in flags, paths and names.
find_static_pods() {
  as_command="(command :|args :|sh -[a-z]*c|exec) ([^ =]*/)?$etcd_program "
  with_flags="[ /]$etcd_program --?(name|data-dir|config-file|listen-(client|peer)|initial-|advertise-client)"
  for manifest; do
    [ -f "$manifest" ] || continue
    words=$(sed -E 's/(^|\s)#.*//; s/(^|\s)((-|[|>][-+]?)(\s+|$))+/ /g; s/[][{},;\\"'\'']/ /g; s/:/ : /g; s/$/ /' "$manifest" | tr -s '[:space:]' ' ')
    # Without a command, the image chooses the program.
    case " $words" in *" command : "*) as_image=$as_command ;; *) as_image="image : ([^ ]+ : [0-9]+)?([^ ]*/)?etcd[ @]" ;; esac
    ! printf '%s\n' "$words" | grep -qE -e "$as_command" -e "$with_flags" -e "$as_image" || echo "starter pod $manifest"
  done
}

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
  has_usual_settings='' has_usual_command=''
  while read -r line || [ -n "$line" ]; do
    case $line in
      EnvironmentFile=/etc/default/etcd | EnvironmentFile=-/etc/default/etcd) has_usual_settings=yes ;;
      EnvironmentFile=/etc/default/%p | EnvironmentFile=-/etc/default/%p) has_usual_settings=yes ;;
      ExecStart=/opt/etcd/current/etcd*-*) ;;
      ExecStart=/opt/etcd/current/etcd* | "ExecStart=/usr/bin/etcd \$DAEMON_ARGS") has_usual_command=yes ;;
    esac
  done <"$1"
  [ -n "$has_usual_settings" ] && [ -n "$has_usual_command" ]
}

# candidate_units FILE…: prints the unit files and drop-ins whose command may have etcd in it, or name a script that has.
candidate_units() {
  commands=$(grep -HsE "$exec_start" "$@" </dev/null) programs=
  # A command may also name a huge log, or /proc/kmsg, which never ends.
  for path in $(printf '%s\n' "$commands" | grep -o '/[A-Za-z0-9_./-]*'); do
    case "$programs " in *" $path "*) continue ;; esac
    if [ -x "$path" ] || [ "${path%.sh}" != "$path" ]; then programs="$programs $path"; fi
  done
  # shellcheck disable=SC2086 # these paths have no spaces or wildcards
  scripts=$(grep -Isl -D skip -d skip etcd /dev/null $programs)
  printf '%s\n' "$commands" | grep -F -e etcd -e "${scripts:-etcd}" | while IFS=: read -r file _; do
    [ "$file" = "${last_file-}" ] || printf '%s\n' "$file"
    last_file=$file
  done
}

# names_etcd COMMAND: whether one of its words may be etcd's program or image, and is not just a folder of that name.
names_etcd() {
  printf '%s\n' "$1" | grep -oE "[^[:space:]=;\"']*/$etcd_program([^[:alnum:]_/.-]|\$)" | sed 's/[^[:alnum:].]$//' | {
    while read -r path; do
      case $path in [!/]* | */bin/* | */sbin/*) exit 0 ;; esac
      [ ! -f "$path" ] || exit 0
    done
    exit 1
  }
}

# find_units FILE…: prints the services that start etcd at boot, and the stopped ones that would run it, apart from the usual one.
find_units() {
  candidate_units "$@" | while read -r file; do
    unit=${file%.d/*.conf} && unit=${unit##*/}
    case $file in */etcd.service) ! is_usual_unit "$file" || continue ;; esac
    # A link to another unit is an alias.
    case $(readlink -f "$file") in */"${unit%@*}"*) ;; */systemd/system/*) continue ;; esac
    case $unit in *@.service) instance=${unit%@*}@any.service ;; *) instance=$unit ;; esac
    shown=$(systemctl show -p LoadState,NeedDaemonReload,MainPID,ExecStart -- "$instance")
    command=$(printf '%s\n' "$shown" | sed -n 's/^ExecStart={ path=\(.*\) argv\[]=\(.*\) ; ignore_errors.*/\1 \2/p')
    # A drop-in may outlive its unit. systemd has no command for a masked unit, and the old one for a new or edited file.
    case $file,$shown in
      *.conf,*State=not-found*) continue ;;
      *State=masked* | *State=not-found* | *Reload=yes*) command="$command;$(grep -E "$exec_start" "$file")" ;;
    esac
    if (set -f && starts_etcd "$command"); then
      [ "$unit" = etcd.service ] || [ "$(systemctl is-enabled -- "$instance" 2>/dev/null)" != enabled ] || echo "starter unit $unit"
    else
      names_etcd "$command" || continue
    fi
    # It may run an unrelated etcd on other ports, whose data must stay where it is.
    case $unit in *@.service) ! systemctl is-active -q -- "${unit%.service}*" || continue ;; esac
    case $shown in *MainPID=0*) echo "other-unit $unit" ;; esac
  done
}

# report_stray_data KNOWN…: reads the paths of databases, and prints their data directories. It leaves out the known
# ones, those that quorate has moved aside, and those that a running etcd has locked. Any user can choose a name in /tmp.
report_stray_data() {
  seen=' ' count=0
  while [ $count -lt 10 ] && read -r file; do
    case $file in */aside.* | *.????????T??????Z* | /var/*/quorate* | *[!A-Za-z0-9_./@-]*) continue ;; esac
    case $seen in *" $file "*) continue ;; *) seen="$seen$file " ;; esac
    for known; do
      # shellcheck disable=SC3013 # dash has it
      [ ! "$file" -ef "$known/member/snap/db" ] || continue 2
    done
    flock -sn "$file" true || continue
    echo "stray-data ${file%/member/snap/db}"
    count=$((count + 1))
  done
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
