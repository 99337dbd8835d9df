[ ! -r /etc/profile.d/etcdctl.sh ] || . /etc/profile.d/etcdctl.sh
start=/var/lib/quorate-exercise

# Prints `"ModRevision" : NUMBER KEY` for each key but quorate's own.
revisions() {
  etcdctl get --prefix '' --keys-only -w fields |
    awk '/^"Key"/ { key = substr($0, 10, length - 10) } /^"ModRevision"/ && key !~ /^quorate\// { print $0, key }'
}

# Lets the checks ignore what an earlier attempt has left.
mark_start() {
  rm -f "$start".*
  revisions >"$start" || :
}

# written_since FILE: the keys that were written after `revisions` went into the file.
written_since() {
  revisions | awk -v file="$1" 'BEGIN { while ((getline <file) > 0) old[$3] = 1 } !($3 in old)' | cut -d' ' -f4-
}

# is_written KEY: it was written since the exercise began. A key that ends in / is a prefix.
is_written() {
  written=$(written_since "$start")
  case $1 in
    */) ! echo "$written" | cut -c "-${#1}" | grep -qxF -e "$1" || return 0; wanted="begin with $1" ;;
    *) ! echo "$written" | grep -qxF -e "$1" || return 0; wanted="be $1" ;;
  esac
  [ -z "$written" ] || echo "You stored $(echo "$written" | tail -n 1), but the key has to $wanted."
  return 1
}

# etcd_logged TEXT: etcd has logged this since the exercise began.
etcd_logged() { journalctl -q -u etcd --since "@$(stat -c %Y "$start")" | grep -qF "$1"; }

# through_other ARGUMENT…: etcdctl, for a node whose own member is down.
through_other() { etcdctl --endpoints "https://${other_addresses%% *}:2379" "$@"; }

members_of_others() { through_other member list; }

# Prints the other members' counters of the writes that clients have sent to them. Needs openssl.
writes_through_others() {
  for other in $other_addresses; do
    https_get "$other:2379" /metrics -cert /etc/etcd/kubernetes.pem -key /etc/etcd/kubernetes-key.pem |
      grep -aE '^grpc_server_handled_total.grpc_code="OK",grpc_method="(Put|Txn)".* [1-9]' | sed "s/^/$other /"
  done
}

# read_number FILE: sets $number to the one number in the student's file.
read_number() {
  [ -s "$1" ] || exit 1
  number=$(grep -oE '[0-9]+' "$1" | sort -u)
  [ "$(echo "$number" | wc -w)" = 1 ] || fail "$1 has to contain one number, and no other."
}

# set_aside FILE…: renames those that exist. On a student's own machine, they may matter.
set_aside() {
  for file; do [ ! -e "$file" ] || mv -T --backup=numbered "$file" "$file.old" || exit 1; done
}
