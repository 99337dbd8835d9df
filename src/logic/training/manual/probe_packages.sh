probe && exit 0
status=$?
if [ "$(systemctl is-enabled etcd 2>/dev/null | cut -c 1-6)" = masked ]; then
  echo '[note] apt will print "Failed to preset unit". That error is expected: etcd is masked.'
fi
exit "$status"
