. /etc/profile.d/etcdctl.sh
# etcdctl writes IDs as decimal numbers.
asked() {
  export ETCDCTL_ENDPOINTS=$2
  status=$(etcdctl endpoint status -w json) || return 1
  case $status in
    *'"cluster_id":'"$cluster_id"[,}]*) ;;
    *) echo "$1 is in another cluster: $status"; return 1 ;;
  esac
  case $status in
    *'"member_id":'$3[,}]*) ;;
    *) echo "$1 is a different member: $status"; return 1 ;;
  esac
  leader=$(printf '%s\n' "$status" | tr ',{}' '\n\n\n' | sed -n 's/^"leader"://p')
  [ -n "$leader" ] || { echo "$1 has no leader"; return 1; }
  [ "$leader" = "${leads:=$leader}" ] || { echo "$1 follows another leader"; return 1; }
  list=$(etcdctl member list -w json) || return 1
  known=$(printf '%s\n' "$list" | tr ',{}' '\n\n\n' | sed -n 's/^"ID"://p' | sort | tr '\n' ' ')
  [ "$known" = "$sorted_ids " ] || { echo "$1 has a different list of members: $known"; return 1; }
  etcdctl get quorate/proof >/dev/null || { echo "$1 does not answer a linearizable read"; return 1; }
}
