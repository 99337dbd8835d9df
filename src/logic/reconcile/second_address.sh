# Whoever has the address says so, even behind a firewall.
ip neigh flush to "$old" >/dev/null 2>&1
said=$(connect "$old" "$peer_port" && echo open)
case "$said $(ip neigh show to "$old")" in
  *open* | *refused* | *lladdr*) echo "another machine has $old now"; exit 1 ;;
esac
for peer; do
  dev=$(ip -o route get "$peer" | sed -n 's/.* dev \([^ ]*\).*/\1/p')
  [ "$dev" = lo ] || break
done
ip addr add "$old/$bits" dev "$dev" valid_lft "$lifetime" preferred_lft 0
