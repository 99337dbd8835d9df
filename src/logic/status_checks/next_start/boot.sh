# Describes what a boot would not start.

# is_disabled UNIT TARGET: systemctl reads all units, so it is asked only if the usual link is missing. With
# --root, it needs neither root nor D-Bus.
is_disabled() {
  # A masked unit is a link to /dev/null.
  if [ -L "/etc/systemd/system/$2.wants/$1" ] && [ ! -c "/etc/systemd/system/$1" ]; then return 1; fi
  case $(systemctl --root=/ is-enabled "$1" 2>/dev/null) in disabled | masked) ;; *) false ;; esac
}
! is_disabled etcd.service multi-user.target || echo not-enabled
[ ! -e "$timer" ] || ! is_disabled "${timer##*/}" timers.target || echo timer-not-enabled
