# icc-etcd/ is the first operator's folder, and colleague/ its clone.
export GIT_CONFIG_NOSYSTEM=1

# commit FOLDER: fails if a private key is staged.
commit() {
  git init -q "$1"
  git -C "$1" add -A
  if git -C "$1" grep --cached -l 'PRIVATE KEY'; then return 1; fi
  git -C "$1" -c user.name=Operator -c user.email=operator@example.org commit -q --allow-empty -m Change
}

clone() { commit icc-etcd && rm -rf colleague && git clone -q icc-etcd colleague; }

pull() { commit icc-etcd && git -C colleague pull -q --ff-only; }

# has_keys FILE…: the clone has the first folder's keys, and nothing to commit.
has_keys() {
  for key; do
    cmp "icc-etcd/$key" "colleague/$key"
    [ "$(stat -c %a "colleague/$key")" = 600 ]
  done
  git -C colleague status --short
  [ -z "$(git -C colleague status --short)" ]
}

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
