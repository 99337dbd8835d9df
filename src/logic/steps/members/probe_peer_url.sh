echo "$members" | awk -F', ' -v id="$member_id" -v url="$peer_url" '$1 == id "" && $4 == url { found = 1 } END { exit !found }' ||
  { echo "member $member_id has another peer URL"; exit 1; }
