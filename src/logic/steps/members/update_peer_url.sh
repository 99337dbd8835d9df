listens() { [ -n "$peer_address" ] && connect "$peer_address" "$peer_port" >/dev/null; }
all=$(voters | wc -l)
if [ "$all" -gt 2 ] && ! listens; then
  up=$(answering "$member_id")
  [ "$up" -gt $((all / 2)) ] ||
    { echo "only $up of the other members answer, which is not a quorum"; exit 1; }
fi
# Members that cannot reach each other yet may trigger elections. Retrying is idempotent.
request 'unhealthy cluster|timed out|leader changed|no leader' member update "$member_id" --peer-urls="$peer_url"
