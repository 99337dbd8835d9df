# Precedes every layout. $n is this member's number and $ip its address. /srv/dist has etcd's programs,
# a CA, and a pair each for this node and for a client.
set -e
cd /srv/dist

# members PREFIX SCHEME PORT: the initial cluster.
members() {
  i=0 list=
  for address in $addresses; do
    i=$((i + 1))
    list="$list${list:+,}$1$i=$2://$address:$3"
  done
  echo "$list"
}

add_user() { useradd --system --shell /usr/sbin/nologin "$1"; }

# start_unit NAME: its [Service] lines come from standard input.
start_unit() {
  {
    printf '[Unit]\nAfter=network.target network-online.target\nWants=network-online.target\n[Service]\n'
    cat
    printf '[Install]\nWantedBy=multi-user.target\n'
  } >"/etc/systemd/system/$1.service"
  systemctl daemon-reload
  systemctl enable -q "$1"
  systemctl start --no-block "$1"
}
