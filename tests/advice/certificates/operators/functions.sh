# Each operator has a computer: a folder with a home, quorate's state, and a clone of the repository.
# Commands run in the clone of $WHO. Patroni is on machine 4.
TOP=$PWD
if [ -n "${WHO:-}" ]; then
  export HOME="$TOP/$WHO" QUORATE_STATE="$TOP/$WHO/state" XDG_CACHE_HOME="$TOP/$WHO/cache"
  mkdir -p "$HOME/work"
  cd "$HOME/work" || exit
fi

clone() { git clone -q "$TOP/shared.git" .; }

pull() { git pull -q --ff-only; }

push() {
  git add -A
  git -c "user.name=$WHO" -c "user.email=$WHO@example.org" commit -q --allow-empty -m 'Change the cluster'
  git push -q origin HEAD:main
}

# with_keys ARGUMENT…: quorate must refuse for lack of a key. Runs the command that it advises.
with_keys() {
  if quorate "$@" >"$TOP/refusal" 2>&1; then echo 'not refused' && return 1; fi
  cat "$TOP/refusal"
  advised=$(grep -o "quorate $1 [^\`]*--copy-keys[^\`]*" "$TOP/refusal")
  eval "$advised"
}

# Keeps the output of `connect`, for `copy_files`.
quorate() {
  [ "$1" = connect ] || { command quorate "$@"; return; }
  command quorate "$@" >"$TOP/instructions" && cat "$TOP/instructions"
}

# Copies only what the last `connect` has named, to where it has said.
copy_files() {
  {
    awk '/^  / && $2 ~ /^\/.*\/$/ { print $1, $2 }' "$TOP/instructions"
    if grep -q '^Add patroni-etcd.yml' "$TOP/instructions"; then echo patroni-etcd.yml /etc/patroni/conf/; fi
  } | while read -r name folder; do
    on 4 "mkdir -p $folder && cat >$folder$name && chown postgres $folder$name && chmod 600 $folder$name" <"patroni/$name"
  done
}

patroni_log() { on 4 journalctl -u test-patroni -o cat "$@"; }

# await COMMAND…: Patroni can take minutes to notice a change.
await() {
  deadline=$(($(date +%s) + 180))
  until "$@" >/dev/null 2>&1; do
    if [ "$(date +%s)" -gt $deadline ]; then echo "still fails: $*" && patroni_log -n 60 && return 1; fi
    sleep 1
  done
}

logged() { patroni_log | grep -c "$1" || :; }

has_logged_more() { [ "$(logged "$1")" -gt "$2" ]; }

install_files() {
  copy_files
  reloaded='Reloading PostgreSQL configuration\|No PostgreSQL configuration items changed'
  reloads=$(logged "$reloaded")
  on 4 systemctl kill --kill-who main --signal HUP test-patroni
  await has_logged_more "$reloaded" "$reloads"
}

restart_patroni() { on 4 systemctl restart test-patroni; }

sql() { echo "$1" | on 4 psql -h 127.0.0.1 -p 5433 -U postgres -At -v ON_ERROR_STOP=1; }

as_root() { echo "etcdctl $1" | on 1 bash -l; }

has_work_mem() { [ "$(sql "select setting from pg_settings where name = 'work_mem'")" = "$1" ]; }

# The running Patroni takes a setting from etcd and renews its lock, and PostgreSQL takes a write.
# A new connection with Patroni's files logs in, too.
patroni_works() {
  kilobytes=$(($(date +%s) % 100000 + 5000))
  as_root "put /service/demo/config '{\"ttl\":30,\"postgresql\":{\"parameters\":{\"work_mem\":$kilobytes}}}'"
  renewals=$(logged 'the leader with the lock')
  await has_work_mem $kilobytes
  await has_logged_more 'the leader with the lock' "$renewals"
  await sql 'create table if not exists writes (n int); insert into writes values (1)'
  on 4 timeout 60 patronictl -c /etc/patroni/conf list demo | grep Leader
}

# The lock's lease and revision change if it is lost and taken again. The only excused demotion is the
# limit in docs/connect.md: a member stops in the middle of a keep-alive.
primary_state() {
  as_root 'get /service/demo/leader -w fields' | grep 'CreateRevision\|Lease'
  patroni_log | grep -v ' UTC \[' | awk '
    /Demoting self/ && second_last !~ /missing content-type field/ { print }
    { second_last = last; last = $0 }'
}

note_primary() {
  patroni_works
  primary_state >"$TOP/primary"
}

kept_primary() {
  patroni_works
  primary_state | diff "$TOP/primary" - || { patroni_log -n 80 && return 1; }
}

# application_writes FOLDER: a new connection to each member, with the certificates of etcdctl there.
application_writes() {
  unpack_etcdctl
  for n in 1 2 3; do
    programs/etcdctl --endpoints "https://$(address $n):2379" --cacert "$1/ca.crt" \
      --cert "$1/etcdctl-etcd-client.crt" --key "$1/etcdctl-etcd-client.key" put /app/key "$n"
  done
}
# sign_again CERTIFICATE KEY DAYS
sign_again() {
  openssl x509 -x509toreq -copy_extensions copy -in "$1" -key "$2" -out request.csr
  openssl x509 -req -copy_extensions copy -in request.csr -CA icc-etcd/ca.pem -CAkey icc-etcd/ca-key.pem -days "$3" -out "$1"
}

# leave_days DAYS: as if time had passed, every copy of the members' and Patroni's certificates has that long left.
leave_days() {
  sign_again icc-etcd/kubernetes.pem icc-etcd/kubernetes-key.pem "$1"
  for n in 1 2 3; do on $n 'cat >/etc/etcd/kubernetes.pem' <icc-etcd/kubernetes.pem; done
  sign_again patroni/patroni-etcd-client.crt patroni/patroni-etcd-client.key "$1"
  sed -i "/^previous_expires_unix/d; s/^expires_unix = .*/expires_unix = $(($(date +%s) + $1 * 86400))/" icc-etcd/cluster.clients
  copy_files
}

# Open connections outlive an expiry, until a member restarts.
let_all_expire() {
  leave_days 0
  await sh -c '! openssl verify -CAfile icc-etcd/ca.pem patroni/patroni-etcd-client.crt'
  for n in 1 2 3; do on $n systemctl restart --no-block etcd; done
  await is_read_only
}

is_read_only() { [ "$(sql 'select pg_is_in_recovery()')" = t ]; }

give_files_to_patroni() {
  copy_files
  on 4 systemctl kill --kill-who main --signal HUP test-patroni
  patroni_works
}
