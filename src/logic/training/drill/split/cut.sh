systemctl is-active -q quorate-split.timer || { echo 'there is no timer to heal the network'; exit 1; }
for other in $others; do
  case $other in *:*) family=-6 ;; *) family=-4 ;; esac
  for port in $ports; do
    # Protocol 6 is TCP. A minimal system has no /etc/protocols to look the name up in.
    echo "rule add to $other ipproto 6 dport $port $rule"
    echo "rule add to $other ipproto 6 sport $port $rule"
  done | ip "$family" -batch - || exit
done
