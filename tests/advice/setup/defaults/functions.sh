# write_required_keys NUMBER…: writes the cluster file from scratch, as a script would, with these machines.
write_required_keys() {
  cat >icc-etcd/cluster.toml <<END
version = 1
name = "icc-etcd"
token = "icc-etcd-token"

[ssh]
user = "root"
identity = "$LAB/id_ed25519"
known_hosts = "$LAB/known_hosts"

[tls]
ca = "ca.pem"
cert = "${STEM:-kubernetes}.pem"
key = "${STEM:-kubernetes}-key.pem"
END
  for number; do add_member "$number"; done
}

# The folder has nothing yet.
empty_folder() { rm -r icc-etcd && mkdir icc-etcd; }

# running_setting NUMBER NAME: the value of ETCD_NAME in the etcd that runs on that machine.
running_setting() {
  # shellcheck disable=SC2016 # The node expands it.
  on "$1" 'cat "/proc/$(pgrep -x etcd)/environ"' | tr '\0' '\n' | sed -n "s/^ETCD_$2=//p"
}

# peer_port_admits NUMBER CERTIFICATE KEY
peer_port_admits() {
  curl -sSf --http1.1 --noproxy '*' --max-time 10 --cacert icc-etcd/ca.pem --cert "$2" --key "$3" \
    "https://$(address "$1"):2380/members" | grep -q peerURLs
}

# client_port_admits NUMBER CERTIFICATE KEY
client_port_admits() {
  curl -sSf --noproxy '*' --max-time 10 --cacert icc-etcd/ca.pem --cert "$2" --key "$3" \
    -d '{"key":"aw=="}' "https://$(address "$1"):2379/v3/kv/range" | grep -q revision
}

refute() { if "$@"; then echo "should have failed: $*" >&2 && return 1; fi; }

# has_defaults NUMBER…: these members compact, check their data, have a timer, and keep an application off the peer port.
has_defaults() {
  [ -d k3s ] || quorate connect k3s icc-etcd/
  for number; do
    test "$(running_setting "$number" AUTO_COMPACTION_RETENTION)" = 1
    on "$number" journalctl -b -u etcd | grep -i 'recognized and used' | grep -q AUTO_COMPACTION_RETENTION
    test "$(running_setting "$number" FEATURE_GATES)$(running_setting "$number" EXPERIMENTAL_INITIAL_CORRUPT_CHECK)"
    on "$number" systemctl is-active quorate-backup.timer
    client_port_admits "$number" k3s/k3s-etcd-client.crt k3s/k3s-etcd-client.key
    refute peer_port_admits "$number" k3s/k3s-etcd-client.crt k3s/k3s-etcd-client.key
  done
}

# What every way to a new cluster has to end with. A scheduled backup brings back a deleted key.
is_safe() {
  has_defaults 1 2 3
  on 1 'bash -lc "etcdctl put kept yes"'
  on 2 systemctl start quorate-backup.service
  on 1 'bash -lc "etcdctl del kept"'
  quorate restore "icc-etcd-2:$(on 2 'ls /var/backups/etcd/*_scheduled.db')" icc-etcd/
  test "$(on 3 'bash -lc "etcdctl get kept --print-value-only"')" = yes

  has_defaults 1 2 3
  quorate check icc-etcd/
  quorate status icc-etcd/
  quorate up icc-etcd/ | grep 'No changes'
}

# The metrics answer on the member's address, and on no other.
has_metrics_on_own_address() {
  curl -sSf --noproxy '*' --max-time 10 "http://$N1:2381/health"
  test "$(on 1 ss -Hltn 'sport = :2381' | awk '{ print $4 }')" = "$N1:2381"
}

# A company's root and issuing CA in team/. The second one signs whatever `sign` is asked for.
create_company() {
  mkdir team
  openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 \
    -subj '/O=Company/CN=Company Root' -addext basicConstraints=critical,CA:TRUE \
    -addext keyUsage=critical,keyCertSign -keyout team/root-key.pem -out team/root.pem
  CA=team/root DAYS=3000 sign team/issuing '/O=Company/CN=Company Issuing' basicConstraints=critical,CA:TRUE \
    keyUsage=critical,keyCertSign
}

# answer_requests FOLDER SIGNER: the CA team signs the requests as they are, into answers/.
answer_requests() {
  mkdir -p answers
  cp "team/$2.pem" answers
  for request in "$1"/*.csr; do
    openssl x509 -req -in "$request" -CA "team/$2.pem" -CAkey "team/$2-key.pem" -days 365 -copy_extensions copy \
      -out "answers/$(basename "$request" .csr).crt"
  done
}

# issue_laptop SIGNER: someone else in the company gets a certificate that would even do for another etcd.
issue_laptop() {
  CA=team/$1 sign laptop /CN=laptop "subjectAltName=DNS:laptop,DNS:localhost,IP:127.0.0.1,IP:$HERE" \
    extendedKeyUsage=serverAuth,clientAuth
  cat "team/$1.pem" >>laptop.pem
}

# laptop_gets_nothing NUMBER…
laptop_gets_nothing() {
  for number; do
    refute client_port_admits "$number" laptop.pem laptop-key.pem
    refute peer_port_admits "$number" laptop.pem laptop-key.pem
  done
}
