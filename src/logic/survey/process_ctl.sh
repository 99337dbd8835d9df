# A server's certificate may lack the usage clientAuth. These are the DER forms of the two usages.
is_for_clients() {
  case $(sed -n '/-BEGIN CERT/,/-END CERT/{/-END/q;/^-/!p;}' "$1" | tr -d '\r' | base64 -d | od -An -v -tx1 | tr -d ' \n') in
    *06082b06010505070302*) ;;
    '' | *06082b06010505070301*) return 1 ;;
  esac
} 2>/dev/null

# use_pair CERT KEY: takes the first pair that a client can present.
cert='' key=''
use_pair() { [ -n "$cert" ] || ! is_for_clients "$1" || { cert=$1; key=$2; }; }

[ -x "$etcdctl" ] || etcdctl=etcdctl

# process_ctl ARG…: runs etcdctl against this node's etcd, inside its network if it has its own.
process_ctl() {
  [ -z "$cert" ] || set -- --cert "$cert" --key "$key" "$@"
  case $url in https:*) set -- --insecure-skip-tls-verify "$@" ;; esac
  set -- "$etcdctl" --endpoints "$url" "$@"
  [ -z "$network" ] || set -- nsenter --net="$network" "$@"
  logged_in ${ctl_timeout:+timeout "$ctl_timeout"} "$@"
}
