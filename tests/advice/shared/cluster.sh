# Fills, imports and examines the cluster.

# put_repeatedly COUNT: overwrites one key, over twenty connections.
put_repeatedly() {
  curl -sSf --noproxy '*' --parallel --parallel-max 20 --no-progress-meter --cacert icc-etcd/ca.pem \
    --cert icc-etcd/kubernetes.pem --key icc-etcd/kubernetes-key.pem -d '{"key":"aw=="}' "https://$N1:2379/v3/kv/put?[1-$1]" >/dev/null
}

# check_prints PATTERN: runs `check`, and fails unless its output has the pattern.
check_prints() { quorate check icc-etcd/ | tee output && grep -q "$1" output; }

# Replaces the folder with that of the cluster on the machines.
import_cluster() {
  rm -rf "$FOLDER"
  quorate import "root@$N1" --into "$FOLDER" --identity "$LAB/id_ed25519" --known-hosts "$LAB/known_hosts" --copy-keys
}

# The newest backup on this computer.
newest_backup() { find "$FOLDER/backups" -name '*.db' | sort | tail -n 1; }

# save FILE
save() {
  quorate backup icc-etcd/ --into saved
  mv saved/*.db "$1"
}

# etcd's process on each member, and the files that decide how it starts.
node_state() {
  for n in 1 2 3; do
    on $n 'pgrep -x etcd; readlink /opt/etcd/current
      { ls /usr/bin/etcd; sha256sum /etc/default/etcd /etc/etcd/*.pem /etc/systemd/system/etcd.service; } 2>&1 || :'
  done
}

# harmless COMMAND…: has the command's exit code, or 99 if it has changed a node.
harmless() {
  before=$(node_state) code=0
  "$@" || code=$?
  [ "$(node_state)" = "$before" ] || return 99
  return $code
}
