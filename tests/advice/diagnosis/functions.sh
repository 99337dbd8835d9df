# Functions for the scripts that follow a diagnosis.

# put_repeatedly COUNT: overwrites one key, over twenty connections.
put_repeatedly() {
  curl -sSf --noproxy '*' --parallel --parallel-max 20 --no-progress-meter --cacert icc-etcd/ca.pem \
    --cert icc-etcd/kubernetes.pem --key icc-etcd/kubernetes-key.pem -d '{"key":"aw=="}' "https://$N1:2379/v3/kv/put?[1-$1]" >/dev/null
}

# shorten NAME DAYS: the CA signs icc-etcd/NAME.pem again, to end after that many days, and the nodes get that file.
shorten() {
  openssl x509 -x509toreq -in "icc-etcd/$1.pem" -key "icc-etcd/$1-key.pem" -copy_extensions copy |
    openssl x509 -req -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -copy_extensions copy -days "$2" -out shorter.pem
  mv shorter.pem "icc-etcd/$1.pem"
  for n in 1 2 3; do on $n "cat >/etc/etcd/$1.pem" <"icc-etcd/$1.pem"; done
}

# lasts FILE: the certificate is valid for another 300 days.
lasts() { openssl x509 -noout -checkend $((300 * 86400)) -in "$1"; }

# return_to_copy NUMBER…: starts these members from /srv/member. Raft takes two histories for one only if both
# are in the same term, so this fails if a split vote has skipped $TERM_NUMBER.
return_to_copy() {
  for n; do
    on "$n" 'systemctl kill -s KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member; cp -a /srv/member /var/lib/etcd'
  done
  for n; do on "$n" 'systemctl reset-failed etcd; systemctl start --no-block etcd'; done
  on 1 'etcdctl --dial-timeout 20s --command-timeout 20s get k && etcdctl endpoint status -w fields' | grep -x "\"RaftTerm\" : $TERM_NUMBER"
}

# check_prints PATTERN: runs `check`, and fails unless its output has the pattern.
check_prints() { quorate check icc-etcd/ | tee output && grep -q "$1" output; }
