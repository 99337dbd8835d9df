# shellcheck disable=SC2154 # the caller sets $unit and $main
# Describes the unit that starts someone else's etcd, even if it is stopped. Read-only.
property() { systemctl show -p "$1" --value "$unit"; }

# Prints the program, the arguments and the variables with which the unit would start etcd.
command_line() {
  {
    property Environment | tr ' ' '\n'
    property EnvironmentFiles | while read -r file _; do [ ! -f "$file" ] || { head -c 100000 "$file" && echo; }; done
    property ExecStart | sed -n 's/^.* argv\[]=\(.*\) ; ignore_errors.*/:\1/p'
  } | tr -d "\"'\r" | awk '
    { gsub(/^[ \t]+|[ \t]+$/, "") }
    /^[A-Za-z_][A-Za-z0-9_]*=/ { at = index($0, "="); value[substr($0, 1, at - 1)] = substr($0, at + 1) }
    /^:/ { rest = substr($0, 2) }
    END {
      while (match(rest, /[$][{]?[A-Za-z0-9_]+[}]?/)) {
        name = substr(rest, RSTART, RLENGTH); gsub(/[${}]/, "", name)
        command = command substr(rest, 1, RSTART - 1) value[name]
        rest = substr(rest, RSTART + RLENGTH)
      }
      count = split(command rest, word)
      # A shell or a priority may come first. After any other program, such as docker, the paths mean something else.
      for (i = 1; word[i] ~ /^(.*\/)?(sh|bash|env|exec|nice|ionice|chrt|taskset|numactl)$|^[-0-9]|=/; i++) continue
      if (word[i] !~ /^\/(.*\/)?etcd(-?v?[0-9][0-9.]*)?$/) exit
      print "process 0 " word[i]
      while (++i <= count) print "process-arg " word[i]
      for (name in value) if (name ~ /^ETCD_/) print "process-env " name "=" value[name]
    }'
}

absolute() { case $1 in /*) echo "$1" ;; *) echo "${directory%/}/$1" ;; esac; }

# Like describe_process, for an etcd that is not running.
describe_unit() {
  started=$(command_line) config=
  program=$(echo "$started" | sed -n 's/^process 0 //p')
  [ -n "$program" ] || return 1
  echo "$started"
  echo "process-unit $unit"

  file=$(setting config-file ETCD_CONFIG_FILE)
  if [ -n "$file" ]; then
    config=$(head -c 100000 "$(absolute "$file")")
    echo "$config" | base64 -w 3000 | sed 's/^/process-config /'
  fi
  name=$(setting name ETCD_NAME) own=$(setting data-dir ETCD_DATA_DIR) wal=$(setting wal-dir ETCD_WAL_DIR)
  own=$(absolute "${own:-${name:-default}.etcd}")
  echo "process-data $own"
  [ -z "$wal" ] || { wal=$(absolute "$wal") && echo "process-wal $wal"; }
  [ ! -x "${program%/*}/etcdctl" ] || echo 'process-tool etcdctl'
}

describe_failure() {
  why_ended "$unit" "$(property InvocationID)" | sed 's/^/failure /' | grep . ||
    echo "failure $(property Result) $(property ExecMainStatus)"
}

directory=$(property WorkingDirectory) program=/proc/$main/exe
case $directory in /*) ;; *) directory=/ ;; esac
if describe_process; then user=$(stat -c %U "/proc/$main"); elif describe_unit; then user=$(property User); else exit 0; fi
report_other_settings "$(property EnvironmentFiles | tr '\n' ' ')"
for file in $(property EnvironmentFiles) "$(absolute "$(config='' && setting config-file ETCD_CONFIG_FILE)")"; do
  [ ! -f "$file" ] || echo "settings-file $file"
done
for file in $(property FragmentPath,DropInPaths); do echo "unit-file $file"; done
if [ "$main" -gt 0 ] && [ "$(property SubState)" = start ] && [ "$(property TimeoutStartUSec)" != infinity ]; then
  echo 'awaits readiness'
fi
echo "user ${user:-root}"
echo "directory $directory"
# A member that waits for a quorum runs into the unit's timeout.
case $(property Result) in success | timeout) ;; *) describe_failure ;; esac
[ "$(systemctl is-enabled "$unit" 2>/dev/null)" != enabled ] || echo 'starts at boot'
[ -e "$program" ] || echo 'missing program'
[ "${user:-root}" = root ] || find "$own/member" ${wal:+"$wal"} ! -user "$user" -printf 'owner %u\n' -quit
# That user may own the program, so root does not run it.
timeout 20 setpriv --reuid "${user:-root}" --regid "$(id -g "${user:-root}")" --init-groups env -i "$program" --version |
  sed -n 's/^etcd Version: /version /p'

set -- "${wal:-$own/member/wal}"/*.wal
if [ -e "$1" ] || ! has_no_data "$own"; then
  echo "data $(od -An -v -tx1 -N 256 "$1" | tr -d ' \n')"
fi
echo 'service ends'
