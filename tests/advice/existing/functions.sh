# Functions for the scripts about existing clusters, on this computer.

# Replaces the folder with that of the cluster on the machines.
import_cluster() {
  rm -r "$FOLDER"
  quorate import "root@$N1" --into "$FOLDER" --identity "$LAB/id_ed25519" --known-hosts "$LAB/known_hosts" --copy-keys
}

# sign_shared NAME [,DNS:NAME…]: a pair for the first three machines' addresses, and for these names.
sign_shared() {
  sign "$1" /CN=kubernetes extendedKeyUsage=serverAuth,clientAuth \
    "subjectAltName=IP:$N1,IP:$N2,IP:$N3,IP:127.0.0.1,DNS:localhost${2-}"
}

# all_serve_name NAME: each member's certificate has it.
all_serve_name() {
  for n in 1 2 3; do
    openssl s_client -connect "$(address $n):2379" </dev/null 2>/dev/null | openssl x509 -noout -ext subjectAltName | grep -F "DNS:$1"
  done
}
