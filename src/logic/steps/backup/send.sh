# send: copies descriptor 3 to standard output. It fails if nothing is read for $stall_timeout seconds,
# because sshd may not notice a dead connection for hours.
send() {
  cat <&3 &
  sender=$! last_offset='' deadline=0
  while sleep 0.02; kill -0 "$sender" 2>/dev/null; do
    read -r offset </proc/self/fdinfo/3
    read -r now _ </proc/uptime
    if [ "$offset" != "$last_offset" ]; then
      last_offset=$offset deadline=$((${now%.*} + stall_timeout))
    elif [ "${now%.*}" -ge "$deadline" ]; then
      kill "$sender"
      echo "the download has stalled for $stall_timeout s" >&2
      exit 1
    fi
  done
  wait "$sender" || exit 1
}
