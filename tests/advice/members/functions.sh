# has_voters NUMBER…: by etcdctl, these machines are the cluster, and each serves the key `kept`.
has_voters() {
  on "$1" etcdctl member list | tee members
  [ "$(wc -l <members)" = $# ]
  for number; do
    grep "started, .*$(address "$number"):2380.*, false" members
    on "$number" etcdctl get kept | grep yes
  done
}
