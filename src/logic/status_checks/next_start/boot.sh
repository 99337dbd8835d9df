# Describes what would keep etcd from starting again. With --root, systemctl needs neither root nor D-Bus.
is_disabled() { case $(systemctl --root=/ is-enabled "$1" 2>/dev/null) in disabled | masked) ;; *) false ;; esac; }
! is_disabled etcd || echo not-enabled
[ ! -e "$timer" ] || ! is_disabled "${timer##*/}" || echo timer-not-enabled

# etcd reads its CA file only when it starts.
if grep -qsF "$ca" "$env_file" && [ -x "${ca%/*}" ] && { [ ! -e "$ca" ] || [ -r "$ca" ]; }; then
  grep -qs 'BEGIN CERTIFICATE' "$ca" || echo no-ca
fi

# trial SKIPPED: why etcd does not start with $tried, without that variable. It gets a data directory that
# cannot be created, so it checks its settings and ends without a trace. Started through a file
# descriptor, the process is not named etcd, so `pidof etcd` and a survey do not mistake it for a member.
trial() (
  set -f
  IFS='
'
  url=http://127.0.0.1:0
  # shellcheck disable=SC2046 # one argument for each line
  timeout 2 env -i $(printf '%s\n' "$tried" | grep -v "^$1=") /proc/self/fd/3 --data-dir /proc/quorate-trial \
    --listen-client-urls $url --advertise-client-urls $url --listen-peer-urls $url 2>&1 </dev/null 3<"$program" |
    fatal | grep -v /proc/quorate-trial | sed 's/"ts":[^,]*,//; s/^[0-9-]* [0-9:.]* . | //'
)

# The running etcd has accepted a file that is older than its start.
started=$(TZ=UTC systemctl show etcd -p ExecMainStartTimestamp --value 2>/dev/null) || :
started=${started#* }
started=$(TZ=UTC0 date -d "${started:-never}" +%s 2>/dev/null) || started=0
if [ -r "$env_file" ] && [ "$(stat -c %Y "$env_file")" -ge "$started" ]; then
  program=$current_release/etcd
  [ -x "$program" ] || program=/usr/bin/etcd
  tried=$(read_settings "$env_file" | grep -vE "^($untried)=") || :
  if [ -n "$tried" ] && reason=$(trial none) && [ -n "$reason" ]; then
    # A variable is at fault if the error depends on it.
    for variable in $(printf '%s\n' "$tried" | cut -d = -f 1); do
      [ "$(trial "$variable")" = "$reason" ] || echo "refuses $variable"
    done
  fi
fi
