# Most of these are for the certificates that people bring, which each script makes with the real program.

# The names that a member's certificate gets in most tutorials.
names_of() { echo "DNS:icc-etcd-$1,DNS:localhost,IP:$(address "$1"),IP:127.0.0.1"; }

# set_up_with FOLDER: sorts its files into the cluster's folder, and sets the cluster up with them.
set_up_with() {
  rm -f icc-etcd/*.pem
  quorate certs sort "$1" icc-etcd/ --into icc-etcd 2>sorted
  grep -E '^(ca|cert|key) = ' sorted | while read -r line; do set_line tls "$line"; done
  quorate up icc-etcd/
  quorate check icc-etcd/
}

# Patroni's own client reads from the cluster, with the files in patroni/.
patroni_reads() {
  tar -cC patroni . | on 1 'rm -rf /etc/patroni; mkdir /etc/patroni; tar -xC /etc/patroni'
  # shellcheck disable=SC2016 # The node expands it.
  on 1 'cd /etc/patroni; folder=$(dirname "$(sed -n "s/.*cacert: //p" patroni-etcd.yml | tr -d \")")
    mkdir -p "$folder"; [ "$folder" = /etc/patroni ] || cp ./* "$folder"
    timeout 20 patronictl -c patroni-etcd.yml list pg 2>&1'
}

# openssl_connects KIND: OpenSSL accepts a member with the files in that folder. It allows no partial chain.
openssl_connects() {
  openssl s_client -connect "$N1:2379" -verify_return_error -verify_hostname localhost -CAfile "$1/ca.crt" \
    -cert "$1/$1-etcd-client.crt" -key "$1/$1-etcd-client.key" </dev/null
}

# Connects Patroni and etcdctl, whose clients judge the files.
connect_both() {
  quorate connect patroni icc-etcd/ --into patroni
  quorate connect etcdctl icc-etcd/ --into app
  clients_work
}

clients_work() { patroni_reads && etcdctl_from app put connected yes; }

# With the CA's key: renews all certificates, and restarts the members with them.
renew() {
  on 3 cat /etc/etcd/kubernetes.pem >before.pem
  quorate certs renew icc-etcd/
  apply_renewal
}

apply_renewal() {
  quorate up icc-etcd/
  if on 3 cat /etc/etcd/kubernetes.pem | cmp -s before.pem -; then echo 'not renewed' >&2 && return 1; fi
  quorate restart icc-etcd/
  clients_work
}

# Without the CA's key: the user issues the clients' pairs. ISSUE NAME STEM writes STEM.crt and STEM.key.
issue_client_pairs() {
  mkdir patroni app
  "$1" patroni patroni/patroni-etcd-client
  "$1" etcdctl app/etcdctl-etcd-client
}

# renew_from FOLDER: the user has issued the members' certificates again.
renew_from() {
  on 3 cat /etc/etcd/kubernetes.pem >before.pem
  quorate certs sort "$1" icc-etcd/ --into icc-etcd
  apply_renewal
}

# Gives the members a pair from the same CA that lacks the name localhost, as many CA teams do.
issue_without_localhost() {
  cp icc-etcd/kubernetes.pem icc-etcd/kubernetes-key.pem .
  sign icc-etcd/kubernetes /CN=kubernetes "subjectAltName=IP:$N1,IP:$N2,IP:$N3,IP:127.0.0.1" \
    extendedKeyUsage=serverAuth,clientAuth
}

# Prints the members' certificate, signed again to end at once.
expired_certificate() {
  openssl x509 -in icc-etcd/kubernetes.pem -x509toreq -key icc-etcd/kubernetes-key.pem -copy_extensions copyall |
    openssl x509 -req -copy_extensions copyall -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -days 0
}
