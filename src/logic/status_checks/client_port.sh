# Describes who can reach the client port, and who is refused there. The arguments are the members' addresses.
if grep -qsiE '^ENABLED="?yes' /etc/ufw/ufw.conf && ! grep -qsE '^DEFAULT_INPUT_POLICY="?ACCEPT' /etc/default/ufw; then
  echo 'filtered-by ufw'
elif systemctl is-active -q firewalld 2>/dev/null &&
  ! grep -qsE '^  <(port .*"2379|service name="etcd-client")' /etc/firewalld/zones/*.xml; then
  echo 'filtered-by firewalld'
fi

if runs_as_root; then
  for address; do
    [ -z "$(ip -o address show to "$address" 2>/dev/null)" ] || (read_firewall "$address")
  done
fi

# Before etcd 3.5, the address follows "from".
journalctl -q -u etcd --since=-60s -n 200 -o cat 2>/dev/null | grep 'rejected connection.*\(x509\|certificate\)' |
  sed -nE 's/.*(from |"remote-addr":)"([^"]*)".*/refused \2/p'
# A connection from the address that it goes to is the node's own.
ss -Htn state established 'sport = :2379' 2>/dev/null | awk '{ sub(/:2379$/, ":", $3) } index($4, $3) != 1 { print "connected", $4 }'

# An application on a node needs no rule of its own. etcd connects to itself, and quorate through sshd or a shell.
ss -Htnp state established 'dport = :2379' 2>/dev/null | grep -F 'users:' |
  grep -vE '"(etcd|sshd[^"]*|dropbear|bash|dd|cat)"' | awk '{ print "local-client", $4 }'
