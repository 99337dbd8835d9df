. "$ROOT/tests/advice/setup/defaults/functions.sh"

# old ARGUMENT…: the last release, with a user who agrees to every plan.
old() { PROGRAM=$QUORATE_BASELINE quorate "$@"; }

# write_old_folder NUMBER…: a cluster file with these machines, and certificates from the last release.
write_old_folder() {
  empty_folder
  write_required_keys "$@"
  old certs issue icc-etcd/ --into icc-etcd/
}

# has_backup_timer NUMBER
has_backup_timer() { on "$1" systemctl is-active quorate-backup.timer; }

# commit FOLDER
commit() {
  export GIT_CONFIG_NOSYSTEM=1
  git init -q "$1"
  git -C "$1" add -A
  git -C "$1" -c user.name=Operator -c user.email=operator@example.org commit -q --allow-empty -m Change
}

# clone FOLDER COPY: COPY gets only the files that git does not ignore.
clone() { commit "$1" && rm -rf "$2" && git clone -q "$1" "$2"; }

# import_with COMMAND [NUMBER]: imports the cluster of that machine into icc-etcd/, with `old` or `quorate`.
import_with() {
  rm -rf icc-etcd
  "$1" import "root@$(address "${2:-1}")" --into icc-etcd --identity "$LAB/id_ed25519" --known-hosts "$LAB/known_hosts" --copy-keys
}

# serve_mirror: prints the port of a mirror that has etcd's releases below /team@site/, for the login in the file `login`.
# The server ends when the test's folder is deleted.
serve_mirror() {
  mkdir mirror
  ln -s "$RELEASES" mirror/team@site
  mkfifo port
  python3 - "$HERE" "$PWD" >port 2>mirror.log <<'END' &
import base64, functools, http.server, pathlib, sys
address, home = sys.argv[1], pathlib.Path(sys.argv[2])
class Handler(http.server.SimpleHTTPRequestHandler):
    def send_head(self):
        login = base64.b64encode((home / 'login').read_bytes().strip()).decode()
        if self.headers['Authorization'] == f'Basic {login}':
            return super().send_head()
        self.send_response(401)
        self.send_header('WWW-Authenticate', 'Basic realm="mirror"')
        self.send_header('Content-Length', '0')
        self.end_headers()
server = http.server.ThreadingHTTPServer((address, 0), functools.partial(Handler, directory=home / 'mirror'))
server.timeout = 1
print(server.server_port, flush=True)
while home.is_dir():
    server.handle_request()
END
  head -n 1 port
}

# give_up_exercise PROGRAM: starts the first exercise on the screen of that build, and gives it up.
give_up_exercise() {
  terminal new-session -d -x 120 -y 40 "$1 icc-etcd/"
  trap 'terminal kill-server 2>/dev/null || :' EXIT
  await ' Exercises ' 90
  press_until Right 'Enter exercises'
  terminal send-keys Enter
  await '╭ Exercises'
  press_until Up '├ Certificates'
  press_until Down '▸ · Store and watch a key'
  await 'Enter start' 90
  terminal send-keys Enter
  await ':~#' 90
  terminal send-keys F2
  await 'F2 shell'
  terminal send-keys Enter
  await 'u give up'
  terminal send-keys u
  await 'Given up after' 90
  pid=$(terminal display-message -p '#{pane_pid}')
  terminal send-keys q
  timeout 60 tail --pid "$pid" -f /dev/null
}

# press_until KEY TEXT
press_until() {
  for _ in $(seq 30); do
    if await "$2" 1 >/dev/null 2>&1; then return; fi
    terminal send-keys "$1"
  done
  await "$2"
}

# Gives each machine etcd.pp, and the files that its header lists.
install_manifest() {
  for n in 1 2 3; do on $n 'cat >/srv/etcd.pp' <etcd.pp; done
  sed -n 's/^#   \(.*\) to icc-etcd-\([0-9]\):/\1 \2 /p' etcd.pp | while read -r file number target; do
    on "$number" "install -D -m 0600 /dev/stdin $target" <"$file"
  done
}

# ends_with_ca FILE: that certificate expires within a day of the cluster's CA.
ends_with_ca() {
  end=$(date -d "$(openssl x509 -noout -enddate -in icc-etcd/ca.pem | cut -d = -f 2)" +%s)
  openssl x509 -noout -checkend $((end - $(date +%s) - 86400)) -in "$1"
}

# As APISIX does, OpenSSL allows no partial chain.
apisix_connects() {
  openssl s_client -connect "$N1:2379" -verify_return_error -verify_hostname localhost -CAfile apisix/ca.crt \
    -cert apisix/apisix-etcd-client.crt -key apisix/apisix-etcd-client.key -brief </dev/null
}

# event_fields FILE: the name of each event in that output of `--json`, with each of its fields.
event_fields() {
  jq -r '.event | select(.is != "unknown") | "\(.is) \(.what.kind? // "") \(paths | map(strings) | join("."))"' "$1" | sort -u
}
