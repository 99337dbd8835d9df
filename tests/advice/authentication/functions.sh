# gateway FOLDER/STEM PATH BODY [OPTION…]: a request to etcd's JSON gateway, with the files of `quorate connect`.
gateway() {
  stem=$1 path=$2 body=$3
  shift 3
  curl -sS --noproxy '*' --max-time 20 --cacert icc-etcd/ca.pem --cert "$stem.crt" --key "$stem.key" \
    -d "$body" "$@" "https://$N1:2379/v3/$path"
}

# etcdctl_as FOLDER/STEM ARGUMENT…: etcdctl with another application's files of `quorate connect`.
etcdctl_as() {
  unpack_etcdctl
  stem=$1
  shift
  timeout 20 programs/etcdctl --endpoints "https://$N1:2379" --cacert icc-etcd/ca.pem --cert "$stem.crt" --key "$stem.key" "$@"
}

# put_with_password KIND KEY: logs in at the gateway as the user KIND, as Patroni and APISIX do, and prints etcd's answer.
put_with_password() {
  token=$(gateway "$1/$1-etcd-client" auth/authenticate "{\"name\":\"$1\",\"password\":\"secret\"}" |
    sed 's/.*"token": *"\([^"]*\)".*/\1/')
  gateway "$1/$1-etcd-client" kv/put "{\"key\":\"$(printf %s "$2" | base64)\"}" -H "Authorization: $token"
}

commit() {
  git -C "$1" add -A
  git -C "$1" -c user.name=Test -c user.email=test@example.org commit -q --allow-empty -m Change
}

# from_clone ARGUMENT…: runs quorate in a new clone, which has no key, and pulls its changes.
from_clone() {
  git init -q icc-etcd
  commit icc-etcd
  rm -rf clone
  git clone -q icc-etcd clone
  if grep -rl 'PRIVATE KEY' clone; then return 1; fi
  quorate "$@" clone/ --copy-keys
  commit clone
  git -C icc-etcd pull -q --ff-only ../clone
}
