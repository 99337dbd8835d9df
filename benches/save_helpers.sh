#!/bin/bash
# Saves the drop-in and the etcdctl files that `quorate up` has written into DIR/helpers/IP, so that
# the opponents install the same. Not timed.
#
# save_helpers.sh DIR IP...    DIR is the folder of the practice machines.
set -euo pipefail
dir=$1
shift
for ip in "$@"; do
  mkdir -p "$dir/helpers/$ip"
  ssh -F none -i "$dir/id_ed25519" -o UserKnownHostsFile="$dir/known_hosts" \
    -o IdentitiesOnly=yes -o BatchMode=yes -o LogLevel=ERROR "root@$ip" \
    tar -C / -cf - etc/systemd/system/etcd.service.d etc/profile.d/etcdctl.sh usr/local/bin/etcdctl |
    tar -C "$dir/helpers/$ip" -xf -
done
