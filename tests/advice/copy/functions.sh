# copy_for_staging: copies the folder for another cluster, on the fourth machine.
copy_for_staging() (
  cp -r icc-etcd staging
  export FOLDER=staging
  edit 's/^name = "icc-etcd"/name = "staging"/; s/^token = .*/token = "staging"/'
  for number in 1 2 3; do remove_member $number; done
  add_member 4
)

# The files of the first cluster and of its application.
production_files() { find icc-etcd patroni -type f -exec sha256sum {} + | sort; }

# Whether the first cluster accepts the key on the fourth machine.
staging_opens_production() {
  on 4 cat /etc/etcd/kubernetes.pem /etc/etcd/kubernetes-key.pem >staging.pem
  curl -sSf --noproxy '*' --max-time 20 --cacert icc-etcd/ca.pem --cert staging.pem "https://$N1:2379/version"
}
