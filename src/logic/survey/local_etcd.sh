# Asks running members who they are. Read-only.
ctl_timeout=5
remote_ctl() { logged_in timeout "$ctl_timeout" "$etcdctl" "$@"; }

# ask LABEL FUNCTION FLAG…
ask() {
  label=$1
  shift
  set -- "$@" --dial-timeout 2s --command-timeout 3s -w json
  output=$("$@" endpoint status 2>&1) || { report_error "$output"; return 0; }
  status=$(printf '%s\n' "$output" | grep '^\[')
  printf '%s status %s\n' "$label" "$status"
  # Without a leader, the other requests would only time out.
  case $status in *'"leader":'*) ;; *) return 0 ;; esac
  # A consistent read comes first: the member list is then at least as new.
  printf '%s read %s\n' "$label" "$("$@" get quorate/proof --keys-only 2>&1 | tail -n 1)"
  output=$("$@" member list 2>&1) || { report_error "$output"; return 0; }
  printf '%s members %s\n' "$label" "$(printf '%s\n' "$output" | grep '^{"header')"
}

# etcdctl's last line often says only that it has timed out. Its log has the reason.
report_error() {
  reason=$(printf '%s\n' "$1" | sed -n 's/.*desc = \(.*\)"}$/\1/p' | tr -d '\\"' | tail -n 1)
  printf '%s error %s\n' "$label" "${reason:-$(printf '%s\n' "$1" | tail -n 1)}"
}

# is_local URL: another machine may have this one's old address now, and another etcd would answer.
is_local() {
  host=$(echo "$1" | sed 's|.*://||; s/:[0-9]*$//; s/[][]//g')
  if [ "$host" != localhost ] && command -v ip >/dev/null; then
    case $(ip -o route get "$host" 2>/dev/null) in 'local '*) ;; *) return 1 ;; esac
  fi
}
