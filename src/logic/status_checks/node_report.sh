# What any user can see on a node. A folder that this user cannot reach gives no line.
df -Pk "$data" 2>/dev/null | { read -r _ && read -r _ _ used free _ && echo "disk $used $free"; }
[ ! -r "$backup_summary" ] || cat "$backup_summary"
