# reports_log_behind status|check: it names the cause, and calls nothing up.
reports_log_behind() {
  code=0
  quorate "$1" icc-etcd/ >output 2>&1 || code=$?
  cat output
  [ $code = 1 ] && grep -q 'the Raft log is behind the database' output && ! grep -qE 'members are up| is up' output
}

revision() { on 1 etcdctl get k -w fields | grep '"Revision"'; }

# `status` finds all members up, and writes no key to find that out.
is_up_without_a_write() {
  before=$(revision)
  quorate status icc-etcd/ >output && grep 'All three members are up' output && [ "$(revision)" = "$before" ]
}
