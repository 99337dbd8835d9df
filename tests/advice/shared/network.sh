# Addresses and servers on this computer and the machines.

# The network device of this computer that has the machines' subnet.
bridge() { ip -o address show to "$HERE" | awk '{ print $2 }'; }

# Lets the cluster file and known_hosts name the machines with another PREFIX instead of the subnet's.
rename_addresses() {
  sed -n "s/$NET\./$1/gp" "$LAB/known_hosts" >renamed_hosts
  cat renamed_hosts >>"$LAB/known_hosts"
  edit "s/$NET\./$1/"
}

# move_member OLD NEW: changes an address in the cluster file. In a terminal, quorate would ask about the host key.
move_member() {
  edit "s/\"$(address "$1")\"/\"$(address "$2")\"/"
  sed -i "/$(address "$1") /{p;s/$(address "$1") /$(address "$2") /}" "$LAB/known_hosts"
}

# reaches SOURCE NUMBER [PORT]: opens a new connection from an address of this computer to that machine.
reaches() {
  python3 -c 'import socket, sys; socket.create_connection((sys.argv[2], sys.argv[3]), 2, (sys.argv[1], 0))' \
    "$1" "$(address "$2")" "${3:-2379}" 2>&1
}

# filter RULE [output]: replaces the rule for the incoming, or the outgoing, packets of a machine, in whose network it has to run.
filter() {
  nft "add table inet site; delete table inet site
    table inet site { chain ${2:-input} { type filter hook ${2:-input} priority 0; $1; }; }"
}

# Gives quorate a known_hosts of its own, because the test logs in with the lab's.
copy_known_hosts() {
  cp "$LAB/known_hosts" known_hosts
  set_line ssh "known_hosts = \"$PWD/known_hosts\""
}

# trust_new_key NUMBER: lets the test log in to a machine whose host key it has changed.
trust_new_key() { ssh-keyscan -t ed25519 "$(address "$1")" >>"$LAB/known_hosts"; }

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
