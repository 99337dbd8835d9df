# Functions for the scripts that follow the manual.

# The manual's practice machines are those of this test.
quorate() (
  case "$*" in
    practice* | 'course test '*) set -- "$@" --dir "$LAB" --subnet "$NET.0" ;;
  esac
  case " $* " in *' practice '*) export QUORATE_PRACTICE_DIR="$LAB" ;; esac
  command quorate "$@"
)

# delete_machines: keeps the link to the image, which would take minutes to build.
delete_machines() {
  tar -cf image.tar -C "$LAB" image .quorate-practice
  quorate practice delete
  link_image
}

# link_image: after `delete_machines`, and any later command that has deleted the lab's folder.
link_image() { mkdir "$LAB" && tar -xf image.tar -C "$LAB"; }

# The first backup's path in the standard input.
first_backup() { grep -o '[^ ]*\.db' | head -n 1 | grep .; }

# kill_at TEXT ARGUMENT…: kills quorate when it prints the text. Fails if it has ended by itself.
kill_at() {
  text=$1
  shift
  rm -f output && mkfifo output
  "$ROOT/tests/advice/bin/quorate" "$@" >output 2>&1 &
  { grep -m 1 -F "$text" && kill -KILL $!; } <output
  wait $! || test $? = 137
}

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

# start_watch FOLDER: writes the changes of app/ to watch.log, and creates watch.ended when the watch ends.
start_watch() {
  (
    # shellcheck disable=SC1090 # quorate has written it.
    . "./$1/etcdctl.env"
    timeout 240 programs/etcdctl watch app/ --prefix &
    echo $! >watch.pid
    wait $! || :
    : >watch.ended
  ) >watch.log 2>&1 &
}

# serve FOLDER: prints the port of a web server at this computer's address, even if that address comes later.
# The server ends when the test's folder is deleted.
serve() {
  mkfifo port
  python3 - "$HERE" "$PWD/$1" >port 2>server.log <<'END' &
import functools, http.server, os, socket, sys
IP_FREEBIND = 15
address, folder = sys.argv[1:]
handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=folder)
server = http.server.ThreadingHTTPServer((address, 0), handler, bind_and_activate=False)
server.socket.setsockopt(socket.SOL_IP, IP_FREEBIND, 1)
server.socket.bind((address, 0))
server.server_activate()
server.timeout = 1
print(server.socket.getsockname()[1], flush=True)
while os.path.isdir(folder):
    server.handle_request()
END
  head -n 1 port
}

# return_to_copy NUMBER…: starts these members from /srv/member. Raft takes two histories for one only if both
# are in the same term, so this fails if a split vote has skipped $TERM_NUMBER.
return_to_copy() {
  for n; do
    on "$n" 'systemctl kill -s KILL etcd; systemctl stop etcd; rm -r /var/lib/etcd/member; cp -a /srv/member /var/lib/etcd'
  done
  for n; do on "$n" 'systemctl reset-failed etcd; systemctl start --no-block etcd'; done
  on 1 'etcdctl --dial-timeout 20s --command-timeout 20s get k && etcdctl endpoint status -w fields' | grep -x "\"RaftTerm\" : $TERM_NUMBER"
}

# expire NAME: the CA signs icc-etcd/NAME.pem again, to end at once, and the nodes get that file.
expire() {
  openssl x509 -x509toreq -copy_extensions copy -in "icc-etcd/$1.pem" -key "icc-etcd/$1-key.pem" -out request.csr
  openssl x509 -req -copy_extensions copy -in request.csr -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -days 0 -out expired.pem
  mv expired.pem "icc-etcd/$1.pem"
  for n in 1 2 3; do on $n "cat >/etc/etcd/$1.pem" <"icc-etcd/$1.pem"; done
}

# put_with_password KIND KEY: logs in at the gateway as the user KIND, as Patroni and APISIX do, and prints etcd's answer.
put_with_password() {
  token=$(gateway "$1/$1-etcd-client" auth/authenticate "{\"name\":\"$1\",\"password\":\"secret\"}" |
    sed 's/.*"token": *"\([^"]*\)".*/\1/')
  gateway "$1/$1-etcd-client" kv/put "{\"key\":\"$(printf %s "$2" | base64)\"}" -H "Authorization: $token"
}

# toml_block PAGE NUMBER
toml_block() { awk -v wanted="$2" '/^```/ { is_inside = $0 == "```toml" && ++count == wanted; next } is_inside' "$ROOT/docs/$1"; }
