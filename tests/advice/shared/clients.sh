# Clients with the files of `quorate connect`.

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

# start_watch FOLDER: writes the changes of app/ to watch.log, and creates watch.ended when the watch ends.
start_watch() {
  (
    # shellcheck disable=SC1090 # quorate has written it.
    . "./$1/etcdctl.env"
    timeout 240 programs/etcdctl watch app/ --prefix &
    echo $! >watch.pid
    wait $! || :
    : >watch.ended
  ) >watch.log 2>&1 &
}
