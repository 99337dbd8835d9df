record=$state/tls-switch
aside='' stopped_revision='' restored_revision='' has_written=''
# shellcheck source=/dev/null
[ ! -e "$record" ] || . "$record"

is_running() {
  case $(systemctl show "$1" -p ActiveState --value) in inactive | failed) return 1 ;; esac
}
