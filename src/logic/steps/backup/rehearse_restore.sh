# Starts etcd on the restored snapshot, in a network of its own, and reads every key.
trap 'rm -rf "$scratch"' EXIT
trap exit HUP PIPE
require_upload "$file" "$checksum"
unshare --net ip link set lo up 2>/dev/null || fail 'this node has no network namespaces, so a scratch etcd cannot be isolated'
cd "$scratch" || exit 1
output=$(snapshot_tool restore "$file" --data-dir data 2>&1) || fail "$(error_in "$output")"
stored=$(revision_of data/member/snap/db | grep .) || fail 'the restored database fails its integrity check'
seconds=$((120 + $(stat -c %s "$file") / 1000000))
# shellcheck disable=SC2016 # the inner shell expands them
tool timeout "$seconds" unshare --net sh -c '
  ip link set lo up
  url=http://127.0.0.1:2379
  # If memory runs out, the kernel must kill this etcd, and not the member.
  echo 1000 >/proc/self/oom_score_adj
  # RHEL 8 lacks the option. There, the trap ends etcd.
  dies_with_parent=$(setpriv --pdeathsig KILL echo --pdeathsig KILL 2>/dev/null)
  trap "kill -KILL \$!" EXIT
  setpriv $dies_with_parent nice etcd --data-dir data --quota-backend-bytes -1 --listen-client-urls $url \
    --advertise-client-urls $url --listen-peer-urls http://127.0.0.1:2380 >log 2>&1 &
  ctl() { etcdctl --endpoints $url --command-timeout 1h "$@" 2>&1; }
  until grep -q "ready to serve client requests" log; do
    [ -e "/proc/$!/exe" ] || exit 1
    sleep 0.1
  done
  ctl endpoint hashkv >hash || grep -q "user name" hash || { cat hash >>log; exit 1; }
  ctl get "" --from-key --keys-only --limit 1 -w fields >read || grep -q "user name" read || { cat read >>log; exit 1; }
' || {
  [ $? != 124 ] || fail "the scratch etcd was not checked within $seconds s: $(tail -n 1 log)"
  fail "$(fatal <log | grep . || tail -n 1 log)"
}
# With authentication, the scratch etcd answers no reads. The integrity check has read every key.
sed -n 's/^"Revision" : /revision /p; s/^"Count" : /keys /p' read | grep . || echo "revision $stored"
