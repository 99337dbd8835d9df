journal -n "$lines" -o short-unix --no-hostname | cut -c "-$max_bytes"
# Under systemd, etcd 3.4 and older give their level only as the entry's priority.
journal -n "$lines" -o short-unix -p warning..warning | sed -n 's/^\([0-9][0-9.]*\) .*/warning \1/p'
journal -n "$lines" -o short-unix -p err | sed -n 's/^\([0-9][0-9.]*\) .*/error \1/p'
