# route OWN_ADDRESS PEER: prints nothing if the node lacks its address, or the ip command.
route() {
  own_device=$(ip -o address show to "$1" 2>/dev/null | awk '{ print $2; exit }')
  [ -z "$own_device" ] || echo "route $2 $own_device $(ip route get "$2" 2>&1 | head -n 1)"
}

# is_blocked_here PEER PORT: whether a route or a rule of this node keeps it from connecting. A REJECT gives the same error
# wherever it is, but this node's own makes it send an ICMP message at every attempt. Those for others are too rare for that.
is_blocked_here() {
  # 6 is TCP: a minimal system has no /etc/protocols.
  case $(ip route get "$1" ipproto 6 dport "$2" 2>&1) in RTNETLINK*) return 0 ;; esac
  for _ in 1 2 3 4 5; do
    icmp_sent=$(count_icmp_sent)
    # shellcheck disable=SC2016 # bash expands them
    timeout 0.2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>/dev/null
    [ "$(count_icmp_sent)" != "$icmp_sent" ] || return 1
  done
}

# Prints the number of "destination unreachable" messages that this node has sent. The columns depend on the kernel.
count_icmp_sent() {
  awk '$1 == "Icmp:" { if (column) sum += $column; for (i = 2; i <= NF; i++) if ($i == "OutDestUnreachs") column = i }
    $1 == "Icmp6OutDestUnreachs" { sum += $2 } END { print sum }' /proc/net/snmp*
}
