# For `serve`.
# shellcheck source=tests/advice/manual/functions.sh
. "$ROOT/tests/advice/manual/functions.sh"
# Advice for this test's practice machines names their folder itself.
unset -f quorate

# Gives quorate a known_hosts of its own, because the test logs in with the lab's.
copy_known_hosts() {
  cp "$LAB/known_hosts" known_hosts
  set_line ssh "known_hosts = \"$PWD/known_hosts\""
}

# trust_new_key NUMBER: lets the test log in to a machine whose host key it has changed.
trust_new_key() { ssh-keyscan -t ed25519 "$(address "$1")" >>"$LAB/known_hosts"; }

# Prints the members' certificate, signed again to end at once.
expired_certificate() {
  openssl x509 -in icc-etcd/kubernetes.pem -x509toreq -key icc-etcd/kubernetes-key.pem -copy_extensions copyall |
    openssl x509 -req -copy_extensions copyall -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -days 0
}
