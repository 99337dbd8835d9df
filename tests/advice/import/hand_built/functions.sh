# The owner of a hand-built cluster, who has its CA, and does only what quorate prints.

PATH=$HOME/bin:$PATH

# copy_programs FOLDER
copy_programs() {
  [ "$SOURCE" != package ] || return 0
  mkdir .programs
  tar -xzC .programs --strip-components 1 -f "$1/v3.5.37/etcd-v3.5.37-linux-$(dpkg --print-architecture).tar.gz"
  for n in $MEMBERS; do tar -cC .programs etcd etcdctl | on "$n" tar -xC /root; done
}

create_ca() {
  mkdir .cfssl
  echo '{"CN":"by hand"}' | cfssl gencert -loglevel 3 -initca - | cfssljson -bare .cfssl/ca
}

# issue FILE COMMON-NAME USAGES HOSTS DATES
issue() {
  echo "{\"signing\":{\"default\":{\"expiry\":\"8760h\",$5\"usages\":[\"signing\",\"key encipherment\",$3]}}}" >config.json
  echo "{\"CN\":\"$2\"}" | cfssl gencert -loglevel 3 -ca ca.pem -ca-key ca-key.pem -config config.json -hostname "$4" - | cfssljson -bare "$1"
}

# copy_certificates valid|expired: etcd reads its files for each connection, so a copy has the effect of time.
copy_certificates() (
  [ "$TLS" != plain ] || exit 0
  cd .cfssl || exit
  dates='' both='"server auth","client auth"'
  [ "$1" = valid ] || dates="\"not_before\":\"$(date -uIs -d '-366 days')\",\"not_after\":\"$(date -uIs -d '-1 day')\","
  hosts=$(for n in $MEMBERS; do address "$n"; done | paste -sd ,),$NET.131,127.0.0.1,localhost

  issue client client '"client auth"' '' ''
  if [ "$TLS" = shared ]; then issue etcd etcd "$both" "$hosts" "$dates"; else issue server server '"server auth"' "$hosts" "$dates"; fi
  for n in $MEMBERS; do
    set -- etcd.pem etcd-key.pem
    if [ "$TLS" = profiles ]; then
      issue peer "icc-etcd-$n" "$both" "$(address "$n"),$NET.131,icc-etcd-$n" "$dates"
      set -- server.pem server-key.pem peer.pem peer-key.pem
    fi
    tar -c ca.pem client.pem client-key.pem "$@" |
      on "$n" 'mkdir -p /etc/etcd/ssl && cd /etc/etcd/ssl && tar -x && mv client* /srv && chown --reference=. *'
  done
)

# The machines have no internet access, so each cluster file gets a folder with both releases.
use_local_releases() {
  mkdir -p .releases
  ln -sf "$RELEASES"/v3.5.37/*.gz "$RELEASES"/v3.6.18/*.gz .releases
  cat "$RELEASES/v3.5.37/SHA256SUMS" "$RELEASES/v3.6.18/SHA256SUMS" >.releases/SHA256SUMS
  for FOLDER in */; do
    if grep -qs '^version = "3' "$FOLDER/cluster.toml"; then set_line etcd "source = \"$PWD/.releases\""; fi
  done
}

# ask COMMAND: runs quorate, and saves its answer. Fails if a run that Preflight has accepted does.
ask() {
  echo "\$ $1"
  echo "$1" >question
  code=0
  use_local_releases
  sh -c "$1" >answer 2>&1 </dev/null || code=$?
  cat answer
  case "$code $1" in
    '0 quorate up '* | '0 quorate enable-tls '*) touch finished ;;
    [034]' '* | *' quorate import '* | *' quorate check '* | *' quorate certs '*) ;;
    *) echo "the run has failed with the exit code $code" && return 1 ;;
  esac
}

is_finished() { [ -e finished ]; }

# The remedy of the first error, or else the last line with a command. The owner starts over only without keys.
advice() {
  { sed -n '/^✗/,$s/^ *to fix *//p' answer; grep -E '`|quorate [a-z]' answer | tac; } | head -n 1 | sed "s/For a company's CA.*//" |
    if [ "$STATE-$SIZE" = wiped-one ]; then cat; else sed 's/To start over.*//'; fi
}

# Prints each command of the advice, after the numbers of the machines that the text before it names.
advised_commands() {
  # shellcheck disable=SC2016 # the backticks are part of the advice.
  sed 's/: \(quorate [^`]*[^.`]\)$/ `\1`/' | awk -F '`' -v net="$NET" '{
    for (i = 1; i < NF; i += 2) {
      named = ""
      sub(/.*\. /, "", $i)
      for (n = 1; n <= 3; n++) if (index($i, "icc-etcd-" n) || $i ~ net "." (31 + n)) named = named " " n
      if (named != "") nodes = named
      if ($(i + 1) ~ / /) print (nodes == "" ? 1 : nodes) ":" $(i + 1)
    }
  }'
}

delete_lost_entries() {
  for FOLDER in */; do
    [ -e "$FOLDER/cluster.toml" ] || continue
    remove_member 3
    [ "$STATE" != twodead ] || remove_member 2
  done
}

# The arguments that open the newest folder on the screen, as its owner would.
screen_arguments() {
  ! is_finished || return 0
  if [ -d icc-etcd-kept ]; then folder=icc-etcd-kept; else folder=icc-etcd; fi
  [ -e $folder/cluster.toml ] || return 0
  if [ -e "$folder/cluster.lock" ]; then echo "$folder"; else echo "up $folder"; fi
}

# Follows the advice of the last answer. The screen has to offer the handover that ends a case, and none while a repair is left.
step() {
  ! is_finished || return 0
  follow_advice
  ! is_finished || [ ! -e not-offered ] || { echo "the screen has offered nothing: $(cat not-offered)" && return 1; }
  rm -f not-offered
  [ ! -e offered ] || ! grep -qv ':quorate ' commands || { echo "the screen has offered: $(cat offered)" && return 1; }
}

# After commands on the machines, the owner asks again.
follow_advice() {
  text=$(advice)
  case $text in *'first delete icc-etcd-2 and icc-etcd-3 from the cluster file'*)
    for FOLDER in */; do [ ! -e "$FOLDER/cluster.toml" ] || { remove_member 2 && remove_member 3; }; done
    ask "$(cat question)"
    return
    ;;
  esac

  printf '%s\n' "$text" | advised_commands >commands
  [ -s commands ] || { echo 'the answer has no way out' && return 1; }
  if grep -q ca-key.pem answer; then for file in */cluster.lock; do cp .cfssl/ca-key.pem "${file%/*}"; done; fi
  case $text in *'delete any entry'*) delete_lost_entries ;; esac

  while IFS=: read -r nodes command; do
    case $command in
      'quorate '*) ask "$command" ;;
      *) for n in $nodes; do echo "n$n\$ $command" && on "$n" "$command" </dev/null 2>&1 || return; done ;;
    esac
  done <commands
  ! tail -n 1 commands | grep -q ':quorate ' || return 0
  for n in $MEMBERS; do on "$n" "timeout 60 sh -c 'until systemctl is-active -q etcd etcd-own || [ $STATE = nohup ]; do sleep 1; done'"; done
  ask "$(cat question)"
}

# Runs only the last answer's commands for the machines, and waits for none of them to start etcd.
follow_on_machines() {
  advice | advised_commands | while IFS=: read -r nodes command; do
    for n in $nodes; do on "$n" "$command" </dev/null || exit; done
  done
}

# A member that an import has renamed is still the same member.
knows_all_members() { ! quorate status icc-etcd -q 2>&1 | grep 'not in the cluster'; }

# names_cause FILE
names_cause() {
  case $STATE in
    expired) grep -q expired "$1" ;;
    full) grep -q 'is full' "$1" ;;
    wiped) [ "$SIZE-$OPENING" = one-wizard ] || grep -qE 'no data|lost its data' "$1" ;;
    unstarted) grep -q 'never started' "$1" ;;
    dead | reinstalled) grep -q "connect to etcd on \(icc-etcd-3\|etcd.$N3\)" "$1" ;;
    twodead) grep -q 'has no quorum' "$1" ;;
    stopped) grep -q stopped "$1" ;;
    scheme) grep -q "list has http://$N1:2380 .* say https://$N1:2380" "$1" ;;
    port) grep -q 'list has .*:2380 .* say .*:2390' "$1" ;;
    listener) grep -q "list has .*//$N3:2380 .* listens on .*//127.0.0.1:2380" "$1" ;;
    moved) grep -q "$NET.131.*$N1" "$1" ;;
    misadded) grep -q "as .*//$NET.43:2380, but .*//$N3:2380" "$1" ;;
    unready) grep -q 'never becomes ready' "$1" ;;
    nohup) grep -qE 'etcd-own.service|quorate import' "$1" ;;
  esac
}
