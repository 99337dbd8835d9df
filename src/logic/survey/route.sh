# route OWN_ADDRESS PEER: prints nothing if the node lacks its address, or the ip command.
route() {
  own_device=$(ip -o address show to "$1" 2>/dev/null | awk '{ print $2; exit }')
  [ -z "$own_device" ] || echo "route $2 $own_device $(ip route get "$2" 2>&1 | head -n 1)"
}
