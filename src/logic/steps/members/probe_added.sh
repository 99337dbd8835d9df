echo "$members" | awk -F', ' -v url="$peer_url" 'index("," $4 ",", "," url ",") { found = 1 } END { exit !found }' ||
  { echo "$member_name is not in the cluster"; exit 1; }
