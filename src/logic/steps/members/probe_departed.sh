! echo "$members" | grep -q "^$member_id, " || { echo "member $member_id is in the cluster"; exit 1; }
[ ! -e "$note" ] || { echo "$note is there"; exit 1; }
