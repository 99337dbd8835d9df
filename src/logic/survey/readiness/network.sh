# What would break the connections to $peers once etcd listens there. All of them have answered on port 2380.

for source in $other_sources; do
  ! timeout 2 getent hosts "$source" >/dev/null || echo "named $source"
done

# Sets $icmp_errors to the number of "destination unreachable" messages that this machine has received.
count_icmp_errors() {
  icmp_errors=0
  for file in /proc/net/snmp*; do
    while read -r name first _ _ fourth _; do
      case $name,$first in
        Icmp:,[0-9]*) icmp_errors=$((icmp_errors + fourth)) && break ;;
        Icmp6InDestUnreachs,*) icmp_errors=$((icmp_errors + first)) && break ;;
      esac
    done <"$file"
  done
}

# A closed port answers with a reset, and a firewall's REJECT with an ICMP message. Both are "connection refused".
is_rejected() {
  count_icmp_errors
  before=$icmp_errors
  case $(connect "$1" "$2") in *refused*) ;; *) return 1 ;; esac
  count_icmp_errors
  [ "$icmp_errors" != "$before" ]
}

report_rejections() {
  rejections=$(for peer in $peers; do
    for port in 2380 2379; do
      if is_rejected "$peer" $port; then echo "blocked $peer $port rejected by a firewall" && break; fi
    done
  done)
  [ -n "$rejections" ] || return 0

  # The count proves nothing if it also grows by itself.
  count_icmp_errors
  before=$icmp_errors
  sleep 1
  count_icmp_errors
  [ "$icmp_errors" != "$before" ] || echo "$rejections"
}

report_ports() {
  count_icmp_errors
  at_first=$icmp_errors
  # shellcheck disable=SC2016,SC2086 # bash expands them; $peers is a list
  answers=$(timeout 3 bash -c 'for peer; do {
      error=$({ : <>"/dev/tcp/$peer/2380"; } 2>/dev/null; { : <>"/dev/tcp/$peer/2379"; } 2>&1)
      case $error in "" | *refused*) echo "answered $peer 2379" ;; *) echo "blocked $peer 2379 ${error##*: }" ;; esac
    } & done; wait' bash $peers)
  count_icmp_errors
  [ "$icmp_errors" = "$at_first" ] || report_rejections

  echo "$answers"
  for peer in $peers; do
    case $answers in *" $peer 2379"*) ;; *) echo "blocked $peer 2379 timeout" ;; esac
  done
}

# Sends each peer a UDP packet of the largest size, and a small one. A closed port answers both with an error, unless
# a firewall drops UDP. The large one goes first, because Linux limits the rate of these answers.
report_large_packets() {
  [ -r "/sys/class/net/$device/mtu" ] && read -r mtu <"/sys/class/net/$device/mtu" || return 0
  echo "mtu $mtu"
  # shellcheck disable=SC2016,SC2086 # bash expands them; $peers is a list
  bash -c '
    is_answered() { read -r -t "$1"; [ $? -le 128 ]; }
    loses_large() {
      dd if=/dev/zero bs="$0" count=1 >&3 && echo >&4 && is_answered 0.1 <&4 && ! is_answered 1 <&3
    } 3<>"/dev/udp/$peer/2380" 4<>"/dev/udp/$peer/2380"
    for peer; do { loses_large && loses_large && echo "lost $peer"; } & done; wait
  ' $((mtu - header_bytes)) $peers 2>/dev/null
}

if [ -n "$peers" ]; then
  report_ports
  report_large_packets
fi
