unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
# quorate sets $etcd_login if etcd needs a password.
[ -z "${etcd_login-}" ] || export ETCDCTL_USER="$etcd_login"
run_etcdctl() { env "$api" timeout 10 "$etcdctl" --cacert /etc/etcd/ca.pem "$@"; }
ctl() {
  run_etcdctl --cert "$client_cert" --key "$client_key" --endpoints "$@" && return
  ctl_status=$?
  [ "$client_cert" != /etc/etcd/kubernetes.pem ] || return "$ctl_status"
  # While a separate client CA is rolled out, some members still trust only the members' CA.
  run_etcdctl --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem --endpoints "$@"
}
voters() {
  echo "$members" | awk -F', ' '$6 != "true" {
    n = split($5, urls, ",")
    for (i = 1; i < n; i++) if (urls[i] !~ /localhost|127\.0\.0|\[::1\]/) break
    print $1, n ? urls[i] : "none", $4, $3 ? $3 : "a member that never started"
  }'
}
accepts() {
  # etcdctl would wait 5 s for a machine that is off.
  host=${1#*://}; host=${host%:*}; host=${host#"["}
  connect "${host%"]"}" "${1##*:}" >/dev/null
}
# url_of ID: a voter may advertise an address that only its clients can reach. So prefer its peer
# address, unless that leads nowhere or to another member, as it can during a move.
url_of() {
  voters | while read -r id url peer _; do
    [ "$id" = "$1" ] || continue
    near=${peer%%,*}; near=${near%:*}:2379
    if [ "$near" != "$url" ] && accepts "$near" &&
      ctl "$near" endpoint status 2>/dev/null </dev/null | grep -q ", $id, "; then url=$near; fi
    echo "$url"
  done
}
answers() {
  accepts "$1" || return 1
  said=$(ctl "$1" endpoint health 2>&1 </dev/null) && return
  # From 3.5 on, a member counts as unhealthy during an alarm, which it lists after a successful read.
  case $said in *'Alarm(s): '*) ;; *) return 1 ;; esac
}
