# With a route to the leader, the member serves again, although it cannot reach the rest.
for other in $other_addresses; do
  ip route del blackhole "$other" 2>/dev/null || :
done
