enable_ufw() { ufw allow 22/tcp && ufw --force enable; }

# Drops peer traffic, also on open connections, until ufw has a rule for it.
cut_off_until_opened() {
  iptables -t raw -A PREROUTING -p tcp -m multiport --ports 2380 -j DROP
  systemd-run sh -c 'until grep -q 2380 /etc/ufw/user.rules; do sleep 0.2; done; iptables -t raw -F'
}

# add_earlier_rule SOURCE: a client's rule in firewalld's zone `drop`, as earlier versions of quorate added it.
add_earlier_rule() {
  rule="rule priority=2379 family=ipv4 source address=$1 port port=2379 protocol=tcp accept"
  firewall-cmd --zone=drop --add-rich-rule="$rule"
  firewall-cmd --permanent --zone=drop --add-rich-rule="$rule"
}
