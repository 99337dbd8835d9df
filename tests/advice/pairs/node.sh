
enable_firewall() { ufw allow 22/tcp && ufw --force enable; }

# Gives this machine its address plus 100, and no route to those of the others.
add_client_address() {
  for n in 1 2 3 4; do
    case $(hostname) in
      *-$n) ip address add "$NET.$((131 + n))/24" dev host0 ;;
      *) ip route add unreachable "$NET.$((131 + n))" ;;
    esac
  done
}

# The steps of docs/access.md. The application is the user `etcdctl`, after its certificate.
enable_authentication() {
  etcdctl user add root
  etcdctl user grant-role root root
  etcdctl user add etcdctl --no-password
  etcdctl role add app
  etcdctl role grant-permission app --prefix readwrite /app/
  etcdctl user grant-role etcdctl app
  etcdctl auth enable
}

# Points etcdctl at the cluster of the layout kubespray, before the takeover.
as_owner() {
  # shellcheck disable=SC2046 # One assignment per line, without spaces.
  export $(grep ^ETCDCTL_ /etc/etcd.env)
}
