# What could keep this node from the other members. $own is its address, and the arguments are theirs.
for peer; do
  error=$(connect "$peer" 2380) || echo "unreached $peer ${error##*: }" &
  route "$own" "$peer"
  ip -o route get "$peer" 2>/dev/null | grep -oE '(via|mtu( lock)?) [^ ]+' | sed 's/^/routed /'
  ip neighbor show to "$peer" nud permanent 2>/dev/null | sed 's/^/filter neighbor /'
done

# 094C is port 2380, and 0A a listening socket.
! cat /proc/net/tcp /proc/net/tcp6 2>/dev/null | grep -qE '^ *[0-9]+: [0-9A-F]+:094C [^ ]+ 0A ' || echo 'listens yes'
for port in 2379 2380; do
  ss -Hltn "sport = :$port" 2>/dev/null | awk '{ print $4 }' | sort | xargs -r echo "listeners $port"
done
getent ahosts localhost | awk '{ print $1 }' | sort -u | xargs -r echo localhost

# Rules that stop or alter packets, unless they are for one other port. Packet counters differ on every node.
{ nft --stateless list ruleset || iptables-save | sed 's/ \[[0-9]*:[0-9]*\]$//'; } 2>/dev/null |
  grep -iwE 'drop|reject|[ds]nat|redirect|masquerade|tproxy|(nf)?queue|notrack|set|tcpmss' |
  awk '/[{]$/ { next } !/[ds]port [0-9]+( |$)/ || /23(79|80)/ { sub(/^[ \t]*/, ""); print "filter firewall", $0 }' |
  head -n 100
ip rule 2>/dev/null | sed 's/^[0-9]*:[[:space:]]*/filter rule /'
ip -o xfrm policy 2>/dev/null | grep -v socket | tr -d '\134' | tr -s ' \t' ' ' | sed 's/^/filter xfrm /' | head -n 20

device=$(ip -o address show to "$own" 2>/dev/null | awk '{ print $2; exit }')
for link in lo $device; do
  ip -o link show "$link" | sed -En "s/.*<(.*,)?UP[,>].* mtu ([0-9]+) .*/link $link MTU \\2/p; t; s/.*/link $link state DOWN/p"
  # The kinds that Linux and the distributions choose by themselves are left out.
  tc qdisc show dev "$link" 2>/dev/null | grep -vE '^qdisc (noqueue|mq|fq|fq_codel|pfifo_fast) ' |
    sed -E "s/^qdisc ([a-z_]+) .*/filter qdisc \\1 on $link/"
done

# Left out: secrets, and limits that Linux derives from the size of the memory.
(
  cd /proc/sys || exit
  grep -s . net/core/somaxconn net/ipv4/* net/ipv4/conf/all/* "net/ipv4/conf/$device"/* net/ipv6/conf/all/disable_ipv6
) | grep -vE '_key:|mem:|hash_entries:|_max_(orphans|tw_buckets|syn_backlog):' | tr '\t/' ' .' | sed 's/:/ /; s/^/sysctl /'
wait
