# Certificates that expire, or have other names.

# shorten NAME DAYS: the CA signs icc-etcd/NAME.pem again, to end after that many days, and the nodes get that file.
shorten() {
  openssl x509 -x509toreq -in "icc-etcd/$1.pem" -key "icc-etcd/$1-key.pem" -copy_extensions copy |
    openssl x509 -req -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -copy_extensions copy -days "$2" -out shorter.pem
  mv shorter.pem "icc-etcd/$1.pem"
  for n in 1 2 3; do on $n "cat >/etc/etcd/$1.pem" <"icc-etcd/$1.pem"; done
}

# lasts FILE: the certificate is valid for another 300 days.
lasts() { openssl x509 -noout -checkend $((300 * 86400)) -in "$1"; }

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
