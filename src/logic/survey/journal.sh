# Lines of an etcd that has exited at once are known only by their identifier, and systemd's by UNIT.
journal() {
  journalctl _SYSTEMD_UNIT=etcd.service + UNIT=etcd.service + SYSLOG_IDENTIFIER=etcd --quiet --no-pager "$@"
}
last=$(journal -n 1 -o cat --show-cursor) || exit
cursor=$(printf '%s\n' "$last" | sed -n '$s/^-- cursor: //p')
[ -z "$cursor" ] || [ "$cursor" != "$known_cursor" ] || exit 0
echo "cursor $cursor"
