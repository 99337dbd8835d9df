# Functions for the scripts on this computer. They edit the cluster file in $FOLDER.
: "${FOLDER:=icc-etcd}"

# address NUMBER
address() { echo "$NET.$((31 + $1))"; }

# on NUMBER COMMAND…: for copying between this computer and a machine.
on() {
  host=$(address "$1")
  shift
  ssh -F none -i "$LAB/id_ed25519" -o BatchMode=yes -o "UserKnownHostsFile=$LAB/known_hosts" \
    -o KexAlgorithms=curve25519-sha256 -o LogLevel=ERROR "root@$host" "$@"
}

# new_machine NUMBER
new_machine() { quorate practice new "icc-etcd-$1" --dir "$LAB" --subnet "$NET.0"; }

# edit SED-SCRIPT: fails if it changes nothing.
edit() {
  sed "$1" "$FOLDER/cluster.toml" >edited.toml
  if cmp -s edited.toml "$FOLDER/cluster.toml"; then echo "no change: $1" >&2 && return 1; fi
  mv edited.toml "$FOLDER/cluster.toml"
}

# set_line TABLE LINE: adds the line, instead of any other one with its key.
set_line() {
  grep -qxF "[$1]" "$FOLDER/cluster.toml" || printf '\n[%s]\n' "$1" >>"$FOLDER/cluster.toml"
  TABLE="[$1]" LINE=$2 awk '
    /^\[/ { is_inside = $0 == ENVIRON["TABLE"] }
    is_inside && index(ENVIRON["LINE"], $1 " =") == 1 { next }
    { print }
    $0 == ENVIRON["TABLE"] { print ENVIRON["LINE"] }' "$FOLDER/cluster.toml" >edited.toml
  mv edited.toml "$FOLDER/cluster.toml"
}

# remove_line KEY
remove_line() { edit "/^$1 =/d"; }

# What follows the last colon of the advice, such as a line for the cluster file.
advised_line() { printf '%s\n' "${ADVICE##*: }"; }

# quoted NUMBER: that text in backticks of the current advice.
quoted() { printf '%s\n' "$ADVICE" | cut -d '`' -f $(($1 * 2)); }

# use_release VERSION
use_release() {
  set_line etcd "version = \"$1\""
  set_line etcd "source = \"$RELEASES/v$1\""
}

# add_member NUMBER
add_member() {
  printf '\n[[members]]\nname = "icc-etcd-%s"\naddress = "%s"\n' "$1" "$(address "$1")" >>"$FOLDER/cluster.toml"
}

# remove_member NUMBER
remove_member() {
  awk -v name="name = \"icc-etcd-$1\"" -v derived="name = \"etcd-$(address "$1" | tr . -)\"" '
    function flush() { if (!is_removed) printf "%s", table; table = ""; is_removed = 0 }
    /^\[/ { flush() }
    { table = table $0 "\n"; if ($0 == name || $0 == derived) is_removed = 1 }
    END { flush() }' "$FOLDER/cluster.toml" >edited.toml
  mv edited.toml "$FOLDER/cluster.toml"
}

# Makes the certificate cover only the members, and not the spare machines.
certify_only_members() {
  rm icc-etcd/kubernetes*.pem
  quorate certs issue icc-etcd/ --into icc-etcd
  quorate up icc-etcd/
}

# set_client_address NUMBER ADDRESS
set_client_address() { edit "/^name = \"icc-etcd-$1\"/a client_address = \"$2\""; }

# sign NAME SUBJECT EXTENSION…: writes NAME.pem and NAME-key.pem as a CA team would, with the CA $CA.pem.
sign() {
  name=$1 subject=$2 ca=${CA:-$FOLDER/ca}
  shift 2
  for extension; do set -- "$@" -addext "$extension" && shift; done
  openssl req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days "${DAYS:-365}" \
    -subj "$subject" -CA "$ca.pem" -CAkey "$ca-key.pem" -keyout "$name-key.pem" -out "$name.pem" "$@" 2>/dev/null
}

# Provides programs/etcdctl.
unpack_etcdctl() {
  [ ! -d programs ] || return 0
  mkdir programs
  tar -xzf "$RELEASES"/v3.6.18/*-"$(dpkg --print-architecture)".tar.gz -C programs --strip-components=1 --wildcards '*/etcdctl'
}

# etcdctl_from FOLDER ARGUMENT…: a new connection with the files of `quorate connect etcdctl`.
etcdctl_from() (
  unpack_etcdctl
  # shellcheck disable=SC1090 # quorate has written it.
  . "./$1/etcdctl.env"
  shift
  timeout 20 programs/etcdctl "$@"
)

# Lets the wizard log in without a question.
write_ssh_config() {
  mkdir -p .ssh bin
  # ssh finds its configuration through the password database, and ignores HOME.
  printf '%s\n' '#!/bin/sh' "exec /usr/bin/ssh -F '$HOME/.ssh/config' \"\$@\"" >bin/ssh
  chmod +x bin/ssh
  printf '%s\n' 'User root' "IdentityFile $LAB/id_ed25519" 'IdentitiesOnly yes' "UserKnownHostsFile $LAB/known_hosts" >.ssh/config
}

# The fixture's CA was created for the cluster "practice", which adds a warning to every first setup.
create_own_ca() { quorate certs renew icc-etcd/ --new-ca; }

# Sets the cluster up with the handout's settings, as older releases did, and makes it an ordinary one.
set_up_without_defaults() {
  edit '1a used_for = "lab"'
  quorate up icc-etcd/
  remove_line used_for
}
