# return_to_copy NUMBER…: starts these members from /srv/member. Raft takes two histories for one only if both
# are in the same term, so this fails if a split vote has skipped $TERM_NUMBER.
return_to_copy() {
  for n; do
    on "$n" 'systemctl kill -s KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member; cp -a /srv/member /var/lib/etcd'
  done
  for n; do on "$n" 'systemctl reset-failed etcd; systemctl start --no-block etcd'; done
  on 1 'etcdctl --dial-timeout 20s --command-timeout 20s get k && etcdctl endpoint status -w fields' | grep -x "\"RaftTerm\" : $TERM_NUMBER"
}
