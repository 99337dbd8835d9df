# Once begun, each of these functions finishes even if quorate is killed.
trap '' HUP PIPE
staged=$data/aside.restoring listed=yes

# remember NAME VALUE…: adds shell variables to the record, which has what a rollback needs.
remember() {
  { { [ ! -e "$record" ] || cat "$record"; } && printf "%s='%s'\n" "$@"; } >"$record.new" &&
    put_in_place "$record.new" "$record" && return
  fail "$record cannot be written"
}

stop_old() {
  [ -e "$state/new/rehearsed" ] || fail 'the staged files are gone'
  remember old_unit "$old_unit" old_data "$old_data" paths "$paths" was_enabled "$was_enabled" owner "$owner" \
    data_mode "$data_mode" tls_mode "$tls_mode" log_owners "$log_owners" \
    closed_folder "$closed_folder" closed_mode "$closed_mode" \
    aside "$old_data/aside.before-tls.$(date -u +%Y%m%dT%H%M%SZ)"
  stop "$old_unit"
  stopped_revision=$(revision_of "$old_data/member/snap/db" | grep .) || fail 'the revision of its database cannot be read'
  remember stopped_revision "$stopped_revision"
}

# save_last FILE LINK
save_last() {
  data=$old_data db=$old_data/member/snap/db
  keep_backup copy_database "$1" && ln -sfn "$1" "$2"
}

# stage FILE: etcd verifies its checksum. No write is lost, so clients need no bump of the revision.
stage() {
  rm -rf "$staged"
  require_space "$data" "$(stat -c %s "$1")"
  output=$(snapshot_tool restore "$1" --data-dir "$staged" --name "$member" --initial-cluster-token "$token" \
    --initial-cluster "$initial_cluster" --initial-advertise-peer-urls "$peer_url" 2>&1) || fail "$(error_in "$output")"
  rm -f "$1"
  flush "$staged" || fail "$staged cannot be written"
  restored_revision=$(revision_of "$staged/member/snap/db" | grep .) || fail 'the restored revision cannot be read'
  [ "$restored_revision" -ge "$stopped_revision" ] ||
    fail "the copy has revision $restored_revision, but this member has $stopped_revision"
  remember restored_revision "$restored_revision"
}

# Continues where an earlier call was cut off. Until it ends, no etcd starts at boot.
exchange() {
  # shellcheck disable=SC2086 # a list of files
  reason=$({
    { [ -d "$state/old" ] || save $paths; } && systemctl disable -q "$old_unit" && fsync /etc/systemd/system/*.wants &&
      { [ -d "$aside/member" ] || { mkdir -p "$aside" && mv "$old_data/member" "$aside"; }; } &&
      { [ ! -d "$staged/member" ] || mv -T "$staged/member" "$data/member"; } &&
      fsync "$aside" "$old_data/" "$data/" && put new && adopt && rm -rf "$staged"
  } 2>&1) || fail "$reason"
}

exchange_unchanged() {
  if is_running "$old_unit" || [ "$(revision_of "$old_data/member/snap/db")" != "$stopped_revision" ]; then
    fail 'something has started the old etcd again'
  fi
  exchange
}

start_new() { start etcd "$own_url" || fail "$reason"; }

# Records whether the new cluster has stored a write here: yes, no or unknown.
halt_new() {
  stop etcd
  ! systemctl is-enabled -q etcd 2>/dev/null || systemctl disable -q etcd || fail 'etcd cannot be disabled'
  if [ ! -e "$db" ]; then
    has_written=no
  elif ! revision=$(revision_of "$db" | grep .); then
    has_written=unknown
  elif [ "$revision" -gt "$restored_revision" ]; then
    has_written=yes
  else
    has_written=no
  fi
  remember has_written "$has_written"
}

roll_back() {
  if [ -d "$aside/member" ]; then
    was_written=$has_written
    halt_new
    [ "$was_written" != no ] || [ "$has_written" = no ] || fail 'the new cluster has stored a write since it was stopped'
    [ ! -e "$data/member" ] || mv -T "$data/member" "$data/aside.failed-tls.${aside##*.}" || exit 1
    mv "$aside/member" "$old_data" && rmdir "$aside" && fsync "$old_data/" || exit 1
  fi
  if [ -d "$state/old" ]; then
    put old && disown_member && finish || exit 1
  fi
  rm -rf "$staged" "$state/new" "$state/restore.db" "$state/applied" "$state/replaced"
  systemctl reset-failed "$old_unit" 2>/dev/null
  systemctl start --no-block "$old_unit" && forget || exit 1
  # The unit may be ready only once the others have come back too.
  timeout 90 systemctl start "$old_unit" || :
}

# A member that does not start is left to `up`, like that of any other cluster.
keep_new() {
  if [ -d "$staged" ]; then
    stop "$old_unit"
    exchange
  fi
  systemctl enable -q etcd || fail 'etcd cannot be enabled'
  serves "$own_url" || start etcd "$own_url" || echo "$reason"
  finish && forget && rm -rf "$state/new"
}

forget() { rm -f "$record" "$state/before-tls.db" "$state/last-before-tls.db" && fsync "$state"; }
