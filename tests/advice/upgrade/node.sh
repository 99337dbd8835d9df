# Makes this machine's member the leader.
become_leader() {
  leader=$(etcdctl endpoint status --cluster | grep -E '^[^,]*, [^,]*, .*, true, false,' | cut -d , -f 1)
  ETCDCTL_ENDPOINTS=$leader etcdctl move-leader "$(member_id "$(uname -n | sed 's/.*-//')")"
}
