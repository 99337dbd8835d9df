# shellcheck disable=SC1091 # for `terminal` and `await`
. "$ROOT/tests/advice/machines/functions.sh"
export FOLDER=icc-etcd

# Makes the certificate cover only the members, and not the spare machines.
certify_only_members() {
  rm icc-etcd/kubernetes*.pem
  quorate certs issue icc-etcd/ --into icc-etcd
  quorate up icc-etcd/
}

# has_voters NUMBER…: by etcdctl, these machines are the cluster, and each serves the key `kept`.
has_voters() {
  on "$1" etcdctl member list | tee members
  [ "$(wc -l <members)" = $# ]
  for number; do
    grep "started, .*$(address "$number"):2380.*, false" members
    on "$number" etcdctl get kept | grep yes
  done
}
