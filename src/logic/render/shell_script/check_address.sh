command -v ip >/dev/null || exit 0
ip -o addr show to "$address" | grep -q . || { echo "this machine does not have the address $address"; exit 1; }
