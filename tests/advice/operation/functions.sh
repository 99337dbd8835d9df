# Functions for the scripts about backups, applications, authentication, firewalls and ports.

# The newest backup on this computer.
newest_backup() { find "$FOLDER/backups" -name '*.db' | sort | tail -n 1; }

# unconfirmed ARGUMENT…: quorate, with a user who reads the plan and does not agree.
unconfirmed() { "$PROGRAM" "$@" --plain; }

# The network device of this computer that has the machines' subnet.
bridge() { ip -o address show to "$HERE" | awk '{ print $2 }'; }

# reaches SOURCE NUMBER [PORT]: opens a new connection from an address of this computer to that machine.
reaches() {
  python3 -c 'import socket, sys; socket.create_connection((sys.argv[2], sys.argv[3]), 2, (sys.argv[1], 0))' \
    "$1" "$(address "$2")" "${3:-2379}" 2>&1
}

# move_member OLD NEW: changes an address in the cluster file. In a terminal, quorate would ask about the host key.
move_member() {
  edit "s/\"$(address "$1")\"/\"$(address "$2")\"/"
  sed -i "/$(address "$1") /{p;s/$(address "$1") /$(address "$2") /}" "$LAB/known_hosts"
}

# as_k3s ARGUMENT…: curl, with the files of `quorate connect k3s`.
as_k3s() {
  curl -sSf --noproxy '*' --max-time 10 --cacert k3s/ca.crt --cert k3s/k3s-etcd-client.crt \
    --key k3s/k3s-etcd-client.key "$@"
}

# Writes through every address in those files.
k3s_writes() {
  urls=$(grep -oE 'https://[0-9.]+:2379' k3s/k3s-etcd.yaml | sort -u | grep .) || return
  for url in $urls; do as_k3s -d '{"key":"aw=="}' "$url/v3/kv/put" || return; done
}

lists_members_on_peer_port() { as_k3s --http1.1 "https://$N1:2380/members" | grep peerURLs; }
