# Describes what a boot would not start. With --root, systemctl needs neither root nor D-Bus.
is_disabled() { case $(systemctl --root=/ is-enabled "$1" 2>/dev/null) in disabled | masked) ;; *) false ;; esac; }
! is_disabled etcd || echo not-enabled
[ ! -e "$timer" ] || ! is_disabled "${timer##*/}" || echo timer-not-enabled
