# Opens the cluster page, checks again, and waits for several polls. Fails if etcd has warned meanwhile.
watch_quietly() {
  terminal new-session -d -x 120 -y 36 "$PROGRAM up icc-etcd/"
  await 'Verify the cluster' 90
  # The members may have started within this second.
  since=$(date +%s.%6N)
  terminal send-keys Enter
  await 'Make changes' 90
  terminal send-keys r
  await 'All three members are up' 90
  # Five polls.
  sleep 15
  await 'HEALTHY  checked'
  terminal capture-pane -p

  for number in 1 2 3; do
    on "$number" "journalctl -u etcd -o cat --since @$since" >lines
    without_etcdctl_resets "$(address "$number")" <lines
  done >journal
  terminal kill-server
  # A busy computer makes etcd warn about its speed, whoever asks.
  ! grep -vE '"level":"info"|took too long|slow fdatasync|heartbeat on time|likely overloaded' journal
}

# without_etcdctl_resets ADDRESS: drops the one warning that docs/monitoring.md calls harmless. etcdctl causes it
# when it exits during a handshake with its own node's client port.
without_etcdctl_resets() {
  sed -E "/rejected connection.*(read|write) tcp ($1|127.0.0.1):2379->\2:[0-9]+: \1: connection reset by peer/d"
}
