# Asks running members who they are. Read-only.
# ask LABEL ETCDCTL FLAG…
ask() {
  label=$1
  shift
  set -- timeout 5 env -i PATH="$PATH" ETCDCTL_API=3 "$@" --dial-timeout 2s --command-timeout 3s -w json
  status=$("$@" endpoint status 2>/dev/null) || return 0
  printf '%s status %s\n' "$label" "$status"
  # Without a leader, the other requests would only time out.
  case $status in *'"leader":'*) ;; *) return 0 ;; esac
  # A consistent read comes first: the member list is then at least as new.
  printf '%s read %s\n' "$label" "$("$@" get quorate/proof --keys-only 2>&1 | tail -n 1)"
  printf '%s members %s\n' "$label" "$("$@" member list 2>/dev/null)"
}

# is_local URL: another machine may have this one's old address now, and another etcd would answer.
is_local() {
  host=$(echo "$1" | sed 's|.*://||; s/:[0-9]*$//; s/[][]//g')
  if [ "$host" != localhost ] && command -v ip >/dev/null; then
    case $(ip -o route get "$host" 2>/dev/null) in 'local '*) ;; *) return 1 ;; esac
  fi
}
