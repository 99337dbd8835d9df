# The lab's certificates, while they are set aside.
lab_certificates() { echo "$exam/lab/etc/etcd"; }

etcd_pid() { ss -Hltnp 'sport = :2379' | sed -n 's/.*"etcd",pid=\([0-9]*\).*/\1/p' | head -n 1; }

# The systemd service that runs etcd; fails if etcd was started from a shell.
etcd_unit() { ps -o unit= -p "$(etcd_pid)" | grep '\.service$' | grep -v '^ssh\|^user@'; }

# Each HOST:PORT that etcd listens on.
listeners() {
  ss -Hltnp | grep "pid=$(etcd_pid)," | awk '{ print $4 }' |
    sed -E "s/^(\*|0\.0\.0\.0|\[::\]):/$(host_of "$address"):/"
}

host_of() { case $1 in *:*) echo "[$1]" ;; *) echo "$1" ;; esac; }

# answers_plain HOST:PORT
answers_plain() {
  timeout 10 bash -s "$(echo "${1%:*}" | tr -d '[]')" "${1##*:}" 2>/dev/null <<'REQUEST' | grep -qa '^HTTP/1.. 200'
exec 3<>"/dev/tcp/$1/$2" && printf 'GET /version HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3
REQUEST
}

# answers_tls HOST:PORT [CERTIFICATE KEY]
answers_tls() { https_get "$1" /version ${2:+-cert "$2" -cert_chain "$2" -key "$3"} | grep -qa '^HTTP/1.. 200'; }

# served_certificate HOST:PORT
served_certificate() { timeout 10 openssl s_client -connect "$1" </dev/null 2>/dev/null | openssl x509 2>/dev/null; }

# pem_files TEXT: the student's files that contain it, whatever their names are.
pem_files() {
  find / \( -path /proc -o -path /sys -o -path /dev -o -path /usr/share -o -path /usr/lib -o -path /usr/bin \
    -o -path /usr/sbin -o -path /var/lib/dpkg -o -path "$exam" \) -prune \
    -o -type f -size -64k -exec grep -lF -e "$1" {} + 2>/dev/null
}

# Finds a certificate and a key on this node that its etcd accepts, for `as_client`.
find_client() {
  scratch=$(mktemp -d) || exit 1
  trap 'rm -rf "$scratch"' EXIT
  pem_files '-----BEGIN CERTIFICATE' | while read -r file; do
    sum=$(openssl x509 -in "$file" -noout -pubkey 2>/dev/null) && echo "$(echo "$sum" | sha256sum | cut -c-64) $file"
  done >"$scratch/certificates"
  cut -c66- "$scratch/certificates" | while read -r file; do
    sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$file" && echo
  done >"$scratch/trusted"
  pem_files 'PRIVATE KEY-----' >"$scratch/keys"
  while read -r client_key; do
    sum=$(openssl pkey -in "$client_key" -passin pass: -pubout 2>/dev/null | sha256sum | cut -c-64)
    sed -n "s/^$sum //p" "$scratch/certificates" >"$scratch/matches"
    while read -r client_certificate; do
      ! answers_tls "$(host_of "$address"):2379" "$client_certificate" "$client_key" || return 0
    done <"$scratch/matches"
  done <"$scratch/keys"
  return 1
}

# as_client URL ARGUMENT…: etcdctl, without any wrapper or variable of the student's.
as_client() (
  url=$1
  shift
  exec env -i PATH=/usr/bin:/usr/local/bin:/opt/etcd ETCDCTL_API=3 etcdctl --endpoints "$url" --dial-timeout 10s \
    --command-timeout 10s --cacert "$scratch/trusted" --cert "$client_certificate" --key "$client_key" "$@"
)

# ask ADDRESS ARGUMENT…: the same for the member at an address, which its certificate need not name.
ask() (
  url=https://$(host_of "$1"):2379
  shift
  as_client "$url" --insecure-skip-tls-verify "$@"
)

# The URL that each member gives its clients, unless only its own node can use it.
client_urls() {
  ask "$address" member list | awk -F', ' '{ print $5 }' | while read -r urls; do
    echo "$urls" | tr , '\n' | grep -v '//localhost\|//127\.\|//0\.0\.0\.0\|//\[::1*\]' | head -n 1
  done
}
