: "${old:?}" "${new:?}" "${lifetime:?}"
# Only a neighbor can be the gateway. Behind a router, the old address is that router's concern.
is_routed() {
  to_new=$(ip -o route get "$new" 2>/dev/null) || return 0
  case $to_new in *' via '*) return 0 ;; esac
  to_old=$(ip -o route get "$old" 2>/dev/null) || return 1
  case $to_old in *" via $new "*) ;; *' via '*) return 1 ;; esac
}
# The kernel expires no IPv4 route, so a timer removes it.
add_route() {
  ip route replace "$old" via "$new" &&
    systemd-run --quiet --collect --on-active="$lifetime" "$(command -v ip)" route del "$old" via "$new"
}
