left=$(voters | grep -cv "^$member_id ")
up=$(answering "$member_id")
[ "$up" -gt $((left / 2)) ] ||
  { echo "only $up of the other $left members answer, which is not a quorum"; exit 1; }
if ctl "$own" endpoint status -w fields | grep -qx "\"Leader\" : $decimal_id"; then
  ctl "$(url_of "$member_id")" move-leader "$own_id"
fi
request 'unhealthy cluster' member remove "$member_id"
