# Reads the data of an etcd that was here before the first setup. Read-only.

# print_log FILE: the start of a WAL in hex. Its records are padded to 8 bytes. Those of type 3 are
# left out: a member without a quorum adds one with every election.
print_log() {
  timeout 10 od -An -v -tx1 -w8 "$1" | awk -v digits=123456789abcdef '
    function byte(hex) { return index(digits, substr(hex, 1, 1)) * 16 + index(digits, substr(hex, 2, 1)) }
    function keep(row) {
      gsub(/ /, "", row)
      text = text row
      if (++rows % 128 == 0) { print "log " text; text = "" }
    }
    rows > 8192 { exit }
    !rows_left {
      header = $0
      rows_left = int((byte($1) + 256 * (byte($2) + 256 * (byte($3) + 256 * byte($4))) + 7) / 8)
      if (!rows_left) { keep(header); exit }
      next
    }
    header != "" { is_kept = $2 != "03"; if (is_kept) keep(header); header = "" }
    { rows_left--; if (is_kept) keep($0) }
    END { print "log " text }'
}

# print_candidates DIR…: the absolute ones among these and in the note that have a member's folder, without links.
print_candidates() {
  [ ! -r "$note" ] || while IFS= read -r dir; do set -- "$@" "$dir"; done <"$note"
  for dir; do
    case $dir in /*) [ ! -d "$dir/member" ] || readlink -m "$dir" ;; esac
  done
}

candidates=$(print_candidates "$@")
[ -z "$candidates" ] || printf '%s\n' "$candidates" | sort -u |
  while IFS= read -r dir; do
    ! has_no_data "$dir" || continue
    printf 'dir %s\n' "$dir"
    set -- "$dir"/member/wal/*.wal
    [ -z "$wal_dir" ] || [ ! "$dir" -ef "$own" ] || set -- "$wal_dir"/*.wal
    case "$# ${1##*/}" in '1 0000000000000000-'*) print_log "$1" ;; esac
    # Every API server creates these namespaces when it first starts.
    ! LC_ALL=C timeout 20 grep -qszF /namespaces/kube- "$dir/member/snap/db" || echo 'owner kubernetes'
  done
[ ! -e /etc/kubernetes/manifests/etcd.yaml ] || echo 'owner kubernetes'
[ ! -e "$note" ] || echo 'note there'

if [ -n "$answers" ]; then
  ctl_timeout=5
  process_ctl get '' --from-key --limit 1 --keys-only --consistency s -w fields 2>/dev/null |
    sed -n 's/^"Count" : /keys /p'
fi
echo 'attempt ends'
