# An application with the files of `quorate connect patroni`. As Patroni does, it keeps its token until etcd rejects it.

# request NUMBER PATH BODY [OPTION…]: exits with 28 if the member does not answer.
request() (
  url=https://$(address "$1"):2379/v3/$2 body=$3
  shift 3
  curl -sS --noproxy '*' --max-time 10 --cacert patroni/ca.crt --cert patroni/patroni-etcd-client.crt \
    --key patroni/patroni-etcd-client.key -d "$body" "$@" "$url"
)

new_token() {
  request 1 auth/authenticate '{"name":"patroni","password":"secret"}' | sed -n 's/.*"token": *"\([^"]*\)".*/\1/p' | grep .
}

# put NUMBER TOKEN: writes the key app/k.
put() { request "$1" kv/put '{"key":"YXBwL2s="}' -H "Authorization: $2"; }

restart_application() { new_token >token; }

# The running application and a new one write through every member.
applications_write() {
  for n in 1 2 3; do
    answer=$(put $n "$(cat token)")
    case $answer in *'invalid auth token'* | *'revision of auth store is old'*)
      new_token >token
      answer=$(put $n "$(cat token)") ;;
    esac
    echo "$answer" | grep '"revision"'
  done
  fresh=$(new_token)
  for n in 1 2 3; do put $n "$fresh" | grep '"revision"'; done
}

# Raises the Raft index beyond what a restored cluster reaches during a test, and logs in there.
age_cluster() {
  request 1 'kv/put?[1-300]' '{"key":"YXBwL2s="}' -H "Authorization: $(new_token)" --fail >/dev/null
  restart_application
}
