all=$(voters | wc -l)
up=$(answering "$member_id")
[ "$all" = 1 ] || [ "$up" -gt $(((all + 1) / 2)) ] ||
  { echo "only $up of $all members answer: with one more, that is no quorum"; exit 1; }
# Ask the leader, if it answers from here. With authentication, a follower forwards a promotion
# without the credentials, and it times out (etcd issue 20757).
leader=$(ctl "$own" endpoint status -w fields | sed -n 's/^"Leader" : //p')
leader=$(url_of "$(printf %x "${leader:-0}")")
[ -z "$leader" ] || ! answers "$leader" || own=$leader
request 'unhealthy cluster|in sync with leader' member promote "$member_id"
