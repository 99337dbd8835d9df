for log; do
  setpriv --reuid etcd --regid etcd --init-groups test -d "${log%/*}/." ||
    { echo "rehearsal failed: the user etcd cannot enter ${log%/*} to write $log; run chmod o+x on that folder"; exit 1; }
done
