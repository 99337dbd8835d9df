[ -e "$note" ] || exit 0
members=$(ctl "$own" member list 2>/dev/null) || exit 0
echo "$members" | grep -q "^$member_id, " || { echo "disables etcd on $member_name, and deletes its private keys"; exit 1; }
