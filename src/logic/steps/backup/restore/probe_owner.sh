[ -d "$staged/member" ] || { echo 'there is no restored data yet'; exit 1; }
[ -z "$(find "$staged/member" ! -user etcd -print -quit)" ] || { echo 'it belongs to root'; exit 1; }
