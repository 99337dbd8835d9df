# restore_into FILE: creates $staged, which is on the same disk as the data.
restore_into() {
  # Clients with a cache notice a restore only if their revision is compacted.
  if snapshot_tool restore --help 2>&1 | grep -q bump-revision; then
    # etcd adds the bump to the revision of the last key, even if a later one was compacted.
    output=$(snapshot_tool status "$1" -w json 2>&1) || fail "$(error_in "$output")"
    last=$(echo "$output" | last_key_revision | grep .) || fail 'the revision of the database cannot be read'
    bump=$((revision - last))
    [ "$bump" -gt 0 ] || bump=1000000000
    set -- "$1" --bump-revision "$bump" --mark-compacted
  fi
  rm -rf "$staged"
  require_space "$data" "$(stat -c %s "$1")"
  output=$(snapshot_tool restore "$@" --data-dir "$staged" --name "$name" --initial-cluster-token "$token" \
    --initial-cluster "$initial_cluster" --initial-advertise-peer-urls "$peer_url" 2>&1) ||
    { rm -rf "$staged"; fail "$(error_in "$output")"; }
  { chown -R etcd:etcd "$staged" && flush "$staged" && mkdir "$staged/$token"; } ||
    fail "$staged cannot be written"
}
