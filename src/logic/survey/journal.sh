# Lines of an etcd that has exited at once are known only by their identifier, and systemd's by UNIT.
journal() {
  journalctl _SYSTEMD_UNIT=etcd.service + UNIT=etcd.service + SYSLOG_IDENTIFIER=etcd --quiet --no-pager "$@"
}
last=$(journal -n 1 -o cat --show-cursor) || exit
cursor=$(printf '%s\n' "$last" | sed -n '$s/^-- cursor: //p')
[ -z "$cursor" ] || [ "$cursor" != "$known_cursor" ] || exit 0
echo "cursor $cursor"
journal -n "$lines" -o short-unix --no-hostname | cut -c "-$max_bytes"
# Under systemd, etcd 3.4 and older give their level only as the entry's priority.
journal -n "$lines" -o short-unix -p warning..warning | sed -n 's/^\([0-9][0-9.]*\) .*/warning \1/p'
journal -n "$lines" -o short-unix -p err | sed -n 's/^\([0-9][0-9.]*\) .*/error \1/p'
