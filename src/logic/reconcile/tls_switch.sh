# Once begun, each of these functions finishes even if quorate is killed.
trap '' HUP PIPE
marker=$state/tls-switch staged=$data/aside.restoring listed=yes
aside='' stopped_revision='' restored_revision='' has_started=''
# The marker has what a rollback needs, as shell variables.
# shellcheck source=/dev/null
[ ! -e "$marker" ] || . "$marker"

remember() {
  { printf "%s='%s'\n" "$@" >>"$marker" && sync "$marker"; } || fail "$marker cannot be written"
}

# Prints the revision of the stopped member.
stop_old() {
  [ -e "$state/new/rehearsed" ] || fail 'the staged files are gone'
  remember old_unit "$old_unit" was_enabled "$was_enabled" owner "$owner" data_mode "$data_mode" \
    tls_mode "$tls_mode" log_owners "$log_owners" aside "$data/aside.before-tls.$(date -u +%Y%m%dT%H%M%SZ)"
  stop "$old_unit"
  stopped_revision=$(revision_of "$db" | grep .) || fail 'the revision of its database cannot be read'
  remember stopped_revision "$stopped_revision"
  echo "$stopped_revision"
}

# stage FILE CHECKSUM: no write is lost, so clients need no bump of the revision.
stage() {
  require_upload "$1" "$2"
  rm -rf "$staged"
  require_space "$data" "$(stat -c %s "$1")"
  output=$(snapshot_tool restore "$1" --data-dir "$staged" --name "$member" --initial-cluster-token "$token" \
    --initial-cluster "$initial_cluster" --initial-advertise-peer-urls "$peer_url" 2>&1) || fail "$(error_in "$output")"
  rm -f "$1"
  find "$staged" -exec sync {} + || fail "$staged cannot be written"
  remember restored_revision "$(revision_of "$staged/member/snap/db")"
}

exchange() {
  if systemctl is-active -q "$old_unit" || [ "$(revision_of "$db")" != "$stopped_revision" ]; then
    fail 'something has started the old etcd again'
  fi
  # shellcheck disable=SC2086 # a list of files
  reason=$({
    save $paths && mkdir "$aside" && mv "$data/member" "$aside" && mv "$staged/member" "$data" &&
      rm -r "$staged" && sync "$data/" && put new && adopt
  } 2>&1) || fail "$reason"
}

start_new() {
  remember has_started yes
  start etcd "$own_url" || fail "$reason"
}

# Prints whether the new cluster has stored a write here: yes, no or unknown.
halt_new() {
  if [ -z "$has_started" ] || [ ! -d "$aside/member" ]; then
    echo no
    return
  fi
  stop etcd
  revision=$(revision_of "$db")
  case $revision in '') echo unknown ;; "$restored_revision") echo no ;; *) echo yes ;; esac
}

roll_back() {
  [ -e "$marker" ] || return 0
  if [ -d "$aside/member" ]; then
    [ ! -e "$data/member" ] || mv -T "$data/member" "$data/aside.failed-tls.${aside##*.}" || exit 1
    mv "$aside/member" "$data" && rmdir "$aside" || exit 1
  fi
  if [ -d "$state/old" ]; then
    disown_member
    put old && finish || exit 1
  fi
  rm -rf "$staged" "$state/new" "$state/restore.db"
  systemctl reset-failed "$old_unit" 2>/dev/null
  systemctl start --no-block "$old_unit" && rm "$marker"
}

keep_new() {
  systemctl start --no-block etcd
  finish && rm -rf "$state/new" "$marker"
}
