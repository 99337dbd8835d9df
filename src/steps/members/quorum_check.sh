unset ETCDCTL_ENDPOINTS ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY
ctl() {
@ETCDCTL@@FALLBACK@
}
voters() {
  echo "$members" | awk -F', ' '$6 != "true" {
    n = split($5, urls, ",")
    for (i = 1; i < n; i++) if (urls[i] !~ /localhost|127\.0\.0|\[::1\]/) break
    print $1, n ? urls[i] : "none", $4, $3 ? $3 : "a member that never started"
  }'
}
answers() {
  @LISTENS@ 2>/dev/null || return 1
  said=$(ctl "$1" endpoint health 2>&1 </dev/null) && return
  # From 3.5 on, a member with a full database counts as unhealthy. It has a quorum all the same.
  case $said in *'Alarm(s): NOSPACE'*) ;; *) return 1 ;; esac
}
