# rehearse ETCD FLAG…: starts etcd on empty scratch data, in a network of its own, with the variables on
# standard input. An unknown flag is fatal, while an unknown variable is not.
rehearse() {
  if ! unshare --net ip link set lo up 2>/dev/null; then
    echo 'This node has no network namespaces, so only the flags are checked.'
    output=$(env -i "$@" --version 2>&1) && return
    echo "rehearsal failed: $(echo "$output" | fatal)"
    return 1
  fi
  ctl=${1}ctl
  # RHEL 8 lacks the option. An older uutils runs etcd as a child of env, so both get it.
  dies_with_parent=$(setpriv --pdeathsig KILL echo --pdeathsig=KILL 2>/dev/null)
  set -- "$(command -v setpriv)" ${dies_with_parent:+"$dies_with_parent"} "$@"
  while IFS= read -r variable; do set -- "$variable" "$@"; done
  # With the default timing, etcd would wait up to a second before it elects itself.
  case $* in
    *HEARTBEAT_INTERVAL* | *ELECTION_TIMEOUT* | *heartbeat-interval* | *election-timeout*) ;;
    *) set -- "$@" --heartbeat-interval 5 --election-timeout 25 ;;
  esac
  scratch=$(mktemp -d -p /var/tmp quorate-rehearsal.XXXXXX) || return 1
  trap 'rm -rf "$scratch"' EXIT
  chown etcd "$scratch"
  url=http://127.0.0.1:2379
  # shellcheck disable=SC2016 # the inner shell expands them
  output=$(cd "$scratch" && unshare --net sh -c '
    url=$1 dies_with_parent=$2
    shift 2
    ip link set lo up
    setpriv --reuid etcd --regid etcd --init-groups $dies_with_parent env -i "$@" &
    end=$(($(date +%s) + 60))
    until grep -q ":094B 00000000:0000 0A" /proc/net/tcp &&
      env -i ETCDCTL_API=3 "$0" --endpoints "$url" --command-timeout 2s get key >/dev/null 2>&1; do
      [ -e "/proc/$!/exe" ] || exit 1
      [ "$(date +%s)" -lt "$end" ] || { kill -KILL $!; echo "etcd did not answer within 60 s"; exit 1; }
      sleep 0.02
    done
    kill -KILL $!
    wait' "$ctl" $url "$dies_with_parent" "$@" --data-dir data --listen-client-urls $url --advertise-client-urls $url \
    --listen-peer-urls http://127.0.0.1:2380 2>&1) && return
  reason=$(echo "$output" | fatal)
  case $reason in *'no space left'*)
    echo '/var/tmp is full, so only the flags are checked.'
    return ;;
  esac
  echo "rehearsal failed: ${reason:-$(echo "$output" | tail -n 1)}"
  return 1
}
