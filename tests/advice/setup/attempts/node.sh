own_address() { hostname -I | cut -d ' ' -f 1; }

# members SCHEME
members() { echo "old1=$1://$N1:2380,old2=$1://$N2:2380,old3=$1://$N3:2380"; }

# settings SCHEME: one flag and its value on each line.
settings() {
  cat <<END
name old$(hostname | tail -c 2)
initial-cluster $(members "$1")
listen-peer-urls $1://$(own_address):2380
initial-advertise-peer-urls $1://$(own_address):2380
listen-client-urls $1://$(own_address):2379,http://127.0.0.1:2379
advertise-client-urls $1://$(own_address):2379
END
}

# flags SCHEME
flags() { settings "$1" | sed 's/^/--/' | xargs; }

# tls_flags FOLDER
tls_flags() {
  for prefix in '' peer-; do
    printf '%s ' "--${prefix}client-cert-auth" "--${prefix}trusted-ca-file=$1/ca.pem" \
      "--${prefix}cert-file=$1/kubernetes.pem" "--${prefix}key-file=$1/kubernetes-key.pem"
  done
}

# start_unit PATH LINE…
start_unit() {
  path=$1
  shift
  printf '%s\n' '[Install]' WantedBy=multi-user.target '[Service]' "$@" >"$path"
  systemctl enable "${path##*/}"
  systemctl restart --no-block "${path##*/}"
}

write_defaults() { settings http | awk '{ gsub(/-/, "_", $1); print "ETCD_" toupper($1) "=" $2 }' >/etc/default/etcd; }
