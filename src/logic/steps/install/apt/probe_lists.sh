[ "$(LC_ALL=C apt-cache policy etcd-server etcd-client 2>/dev/null | grep -c 'Candidate: [0-9]')" = 2 ] ||
  { echo 'apt offers no etcd'; exit 1; }
