# The members are on machines 1 to 3, and later on 4. The application is on machine 5.

# The numbers of the machines in the cluster file.
members() { for n in 1 2 3 4; do if grep -qx "address = \"$(address $n)\"" "$FOLDER/cluster.toml"; then echo $n; fi; done; }

# on_members COMMAND: on all of them at the same time.
on_members() {
  jobs=
  for n in $(members); do on "$n" "$1" & jobs="$jobs $!"; done
  for job in $jobs; do wait "$job"; done
}

# use_client_address NUMBER: the address that `add_client_address` has given to the machine.
use_client_address() { edit "/^address = \"$(address "$1")\"/a client_address = \"$NET.$((131 + $1))\""; }

# An open connection outlives its firewall rule and its certificate, so every member restarts first.
# The application then writes through each member, with the files that it has.
survives_a_restart() {
  on_members 'systemctl restart etcd'
  # shellcheck disable=SC1091 # quorate has written it.
  for url in $(. ./app/etcdctl.env && echo "$ETCDCTL_ENDPOINTS" | tr , ' '); do
    mkdir -p one
    { cat app/etcdctl.env && echo "export ETCDCTL_ENDPOINTS=$url"; } >one/etcdctl.env
    etcdctl_from one --command-timeout 15s put /app/key "$url"
  done
}

import_into() { quorate import "root@$N1" --into "$1" --identity "$LAB/id_ed25519" --known-hosts "$LAB/known_hosts" --copy-keys; }

connect_application() { quorate connect etcdctl "$FOLDER/" --into app; }

# From this computer, and with each node's timer.
back_up() {
  quorate backup "$FOLDER/"
  on_members 'systemctl start quorate-backup && grep " ok$" /var/lib/quorate-node/backup'
}

# Each member answers with its certificate in the folder. Works only from an admitted address.
# A handshake without a certificate would count as a refused application for the next minute.
serves_current_certificates() {
  for n in $(members); do
    # shellcheck disable=SC1091 # quorate has written it.
    served=$(. ./app/etcdctl.env && openssl s_client -connect "$(address "$n"):2379" \
      -cert "$ETCDCTL_CERT" -cert_chain "$ETCDCTL_CERT" -key "$ETCDCTL_KEY" </dev/null 2>/dev/null | openssl x509 -noout -serial)
    [ "$served" = "$(openssl x509 -noout -serial -in "$FOLDER"/*etcd*"$n".pem)" ]
  done
}

# Here, `harmless` also watches the firewall, the backup timer and the fourth machine.
node_state() {
  for n in 1 2 3 4; do
    on $n 'pgrep -x etcd; ufw show added; cat /etc/default/etcd /etc/etcd/*.pem /etc/systemd/system/quorate-backup.* 2>&1 | cksum'
  done
}

# is_refused_as_older COPY
is_refused_as_older() {
  code=0
  harmless quorate up "$1/" >refusal 2>&1 || code=$?
  cat refusal
  [ $code = 3 ] && grep -q -e --accept-older-file refusal
}

# The CA team, whose root and intermediate CAs are in company/.
found_company() {
  mkdir company
  set -- basicConstraints=critical,CA:TRUE keyUsage=critical,keyCertSign
  openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 3650 -subj '/CN=Company Root' \
    -addext "$1" -addext "$2" -keyout company/root-key.pem -out company/root.pem 2>/dev/null
  CA=company/root DAYS=1825 sign company/issuer '/CN=Company Issuer' "$@"
}

# The CA team signs the requests that the last `certs request` has listed in the file `requested`.
answer_requests() {
  rm -rf answers && mkdir answers
  cp company/root.pem company/issuer.pem answers
  grep '\.csr$' requested | while read -r request; do
    openssl x509 -req -in "$request" -CA company/issuer.pem -CAkey company/issuer-key.pem -days 365 -copy_extensions copy \
      -out "answers/$(basename "$request" .csr).crt" 2>/dev/null
  done
}

order_certificates() {
  quorate certs request "$FOLDER/" >requested
  answer_requests
  quorate certs sort answers/ "$FOLDER/" --into "$FOLDER/"
}

# client_pair COMMON-NAME CERTIFICATE KEY: a client certificate from the CA team, with its chain.
client_pair() {
  CA=company/issuer sign client "/CN=$1" extendedKeyUsage=clientAuth
  cat client.pem company/issuer.pem >"$2"
  mv client-key.pem "$3"
}
