probe || exit 1
! package_etcd_runs || { echo 'etcd runs alone'; exit 1; }
# The unit stays active when the quorum is lost.
. /etc/profile.d/etcdctl.sh
etcdctl endpoint status -w fields 2>/dev/null | grep -q '^"Leader" : [1-9]' || { echo 'etcd has no leader'; exit 1; }
