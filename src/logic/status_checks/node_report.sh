# What any user can see on a node. A folder that this user cannot reach gives no line.
df -Pk "$data" 2>/dev/null | awk 'NR == 2 { print "disk", $3, $4 }'
[ ! -r "$backup_summary" ] || cat "$backup_summary"
