# report_closed KEY PATH: names the outermost folder on the way to PATH that the user etcd cannot enter.
report_closed() (
  # A new user has no more access than nobody.
  user='--reuid 65534 --regid 65534 --clear-groups'
  ! id etcd || user='--reuid etcd --regid etcd --init-groups'
  # shellcheck disable=SC2016,SC2086 # the inner shell expands them; $user has several options
  closed=$(setpriv $user sh -c 'for dir; do
    while dir=${dir%/*}; [ -n "$dir" ]; do [ ! -d "$dir" ] || [ -d "$dir/." ] || { echo "$dir"; exit; }; done
  done' sh "$(readlink -m "$2")" "$2")
  [ -z "$closed" ] || echo "$1 $(stat -L -c %a "$closed") $closed" >&3
) 3>&1 >/dev/null 2>&1

# Whether this is a container that cannot mount the sandbox of quorate's unit, as LXC without nesting.
forbids_sandbox() {
  [ -r /run/systemd/container ] && read -r container </run/systemd/container
  [ "${container:-systemd-nspawn}" != systemd-nspawn ] || return 1
  set -- systemd-run --quiet --collect --service-type=oneshot
  ! "$@" -p ProtectSystem=strict -p PrivateDevices=yes -p ProtectKernelModules=yes true && "$@" true
} 2>/dev/null

# Prints what an immutable or hardened system forbids.
survey_restrictions() {
  for dir in /opt/etcd /opt /; do [ ! -d $dir ] || break; done
  [ -w $dir ] || echo "readonly_release $dir"
  # No file on a noexec mount passes the test -x. The last line is the mount on top.
  if [ ! -x /opt/etcd/current/etcd ]; then
    target='' options=''
    for word in $(findmnt -rno TARGET,VFS-OPTIONS -T $dir); do target=$options options=$word; done
    case $options in *,noexec*) echo "noexec_release $target" ;; esac
  fi
  # A link has the mode 777.
  case $(for path in /opt /opt/etcd; do load_status "$path"; printf %s "$mode"; done) in
    755 | 755755) ;;
    *) report_closed closed_release /opt/etcd/current ;;
  esac
  { [ "$data" = /var/lib/etcd ] && [ ! -L "$data" ]; } || report_closed closed_data "$data"
  [ -w /etc/systemd ] || echo readonly_etc
  { [ -w /usr/local/bin ] && [ -w /usr/local/sbin ]; } || echo readonly_local

  [ "$state" = active ] || ! forbids_sandbox || echo nosandbox

  obstacle=
  [ ! -e /var/lib/dpkg/info/dpkg.postrm ] || [ -x /var/lib/dpkg/info/dpkg.postrm ] || obstacle=noexec
  [ -w /usr/bin ] || obstacle=readonly
  # Debian's security manual has apt remount them for each installation.
  [ -z "$obstacle" ] || grep -qs remount /etc/apt/apt.conf /etc/apt/apt.conf.d/* || echo "nopackages $obstacle"

  ! command -v fapolicyd >/dev/null || ! systemctl is-active -q fapolicyd ||
    grep -qs "^allow.*dir=$(readlink -m /opt/etcd)/" /etc/fapolicyd/rules.d/*.rules ||
    echo "fapolicyd $(readlink -m /opt/etcd)"
}
