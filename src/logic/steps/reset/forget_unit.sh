# Debian remembers that the unit of a removed package was disabled, and the next installation keeps it so.
forget_unit() {
  command -v deb-systemd-helper >/dev/null || return 0
  DPKG_MAINTSCRIPT_PACKAGE=etcd-server deb-systemd-helper purge etcd.service &&
    DPKG_MAINTSCRIPT_PACKAGE=etcd-server deb-systemd-helper unmask etcd.service
}
