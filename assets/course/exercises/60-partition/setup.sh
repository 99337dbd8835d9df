for other in $other_addresses; do
  ip route add blackhole "$other" || exit 1
done
