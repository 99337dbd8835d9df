at=$data
until [ -d "$at" ]; do at=${at%/*}; at=${at:-/}; done
free=$(df -Pk "$at" | awk 'NR == 2 { print $4 }')
[ "$free" -ge "$min_free_kib" ] ||
  { echo "only $((free / 1024)) MB free for etcd's data"; exit 1; }
