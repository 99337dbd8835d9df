entry=$(echo "$members" | awk -F', ' -v url="$peer_url" 'index("," $4 ",", "," url ",")')
if [ -z "$entry" ]; then
  # An entry has no name until its member has started.
  stray=$(echo "$members" | awk -F', ' '$2 == "unstarted" { print $1, $4; exit }')
  [ -z "$stray" ] ||
    mistake "the new peer URL is ${stray#* }, should be $peer_url" "etcdctl member remove ${stray%% *}"
  echo "$member_name is not in the cluster"
  exit 1
fi
# etcd 3.3 has no learners, and no such column.
case $entry in *', unstarted, '*', false')
  echo '[risk] You added it as a voter, without --learner.'
  echo '[risk] That is riskier: it counts in the quorum before it runs. Promote is not needed.' ;;
esac
