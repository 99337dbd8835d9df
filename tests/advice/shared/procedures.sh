# Judges quorate's verdict at every point of a procedure. The application is etcdctl: `connect` writes
# its files into app/, and it uses the copies in installed/.
# $GOAL is a command that succeeds on every node once the procedure is finished. The nodes have no
# openssl, so $GOAL_CHECK can examine its output on this computer.

start_application() {
  quorate connect etcdctl "$FOLDER/" --into app "$@"
  install_application
}

install_application() {
  mkdir -p installed
  cp app/*.crt app/*.key installed
  sed 's|/app/|/installed/|' app/etcdctl.env >installed/etcdctl.env
}

# Prints the name and the address of each member in the cluster file.
members_in_file() {
  awk -F '"' '/^\[/ { is_member = /members/ }
    is_member && /^name/ { name = $2 }
    is_member && /^address/ { print name, $2 }' "$FOLDER/cluster.toml"
}

# served ADDRESS: prints the certificate that the member presents.
served() { timeout 60 openssl s_client -no-CAfile -connect "$1:2379" </dev/null 2>/dev/null | openssl x509 2>/dev/null; }

# as_application ADDRESS ARGUMENT…: a new connection to one member.
as_application() {
  endpoint="https://$1:2379"
  shift
  unpack_etcdctl
  programs/etcdctl --endpoints "$endpoint" --cacert installed/ca.crt --cert installed/etcdctl-etcd-client.crt \
    --key installed/etcdctl-etcd-client.key "$@"
}

has_reached_goal() { on "$1" "$GOAL" </dev/null >goal.txt && eval "${GOAL_CHECK:-true}" <goal.txt; }

# Prints what openssl, etcdctl and the application find wrong, without asking quorate.
objections() {
  set +e
  members_in_file | while read -r name ip; do
    file=$(sed -n "s/^cert = \"\([^\"]*\)\".*/\1/p" "$FOLDER/cluster.toml" | sed "s/{member}/$name/")
    served "$ip" >served.pem || { echo "$name presents no certificate" && continue; }
    (cd "$FOLDER" && openssl x509 -in "$file") | cmp -s - served.pem || echo "$name serves another certificate"
    openssl x509 -checkend $((30 * 86400)) -in served.pem >/dev/null || echo "the certificate of $name is due"

    # No member can see which addresses an application has, so this judges the file that `connect` has written.
    grep -qF "$ip:2379" app/etcdctl.env || echo "the application does not know $name"
    as_application "$ip" put /app/key "$name" >/dev/null 2>&1 || { echo "the application cannot write through $name" && continue; }
    listed=$(as_application "$ip" member list | sed -E 's|^[^,]*, [^,]*, ([^,]*), https://([^:]*):.*|\1 \2|' | sort)
    [ "$listed" = "$(members_in_file | sort)" ] || echo "$name lists other members"
    [ -z "${GOAL:-}" ] || has_reached_goal $((${ip##*.} - 31)) >/dev/null 2>&1 || echo "$name has not reached the goal"
  done
}

# Fails if status, the metrics or check are green despite an objection, or if they have different findings.
judge() {
  # They run side by side, because each of them waits for a node that is off.
  objections >objections.txt &
  quorate status "$FOLDER/" --prometheus >metrics.txt &
  quorate check "$FOLDER/" --json >check.json &
  check=$!
  green=''
  if quorate status "$FOLDER/" -q >status.txt 2>&1; then green=status; fi
  if wait $check; then green="$green check"; fi
  wait
  cat objections.txt status.txt

  if grep -q '^quorate_findings{.* 0$' metrics.txt && grep -q '^quorate_writable{.* 1$' metrics.txt &&
    ! grep -q '^quorate_member_up{.* 0$' metrics.txt; then
    grep -q '^✓' status.txt || { echo 'the metrics are green, but status is not' && return 1; }
  fi
  if [ -s objections.txt ] && [ -n "$green" ]; then echo "wrongly green: $green" && return 1; fi

  sed -n 's/^quorate_finding{.*id="\(.*\)"} 1/\1/p' metrics.txt | while read -r id; do
    grep -q "\"id\":\"$id\"" check.json || { echo "check does not report $id" && return 1; }
  done
}

# step COMMAND…: one command of a procedure, which may be refused or stay unfinished.
step() {
  echo "step: $*"
  "$@" </dev/null || echo "exit code $?"
  judge
}

# advised_commands FILE: those of the first finding that has any, without alternatives.
advised_commands() {
  # shellcheck disable=SC2016 # the backticks are part of the advice.
  sed 's/Before `[^`]*`//; s/For a company.*//; s/KIND/etcdctl/' "$1" | grep -m 1 '[`:] *quorate ' |
    grep -oE '(`|: )quorate [^`]*' | sed -E 's/^(`|: )//'
}

# Follows the first advice of the last verdict, and judges after each command.
follow_status() {
  advised_commands status.txt >advice.txt
  [ -s advice.txt ] || { echo 'status gives no command' && return 1; }
  while read -r advised; do
    step eval "$advised"
    case $advised in 'quorate connect'*) step install_application ;; esac
  done <advice.txt
}

# Follows only the advice of status, until it is green. Then the judges have no objection either.
finish() {
  for _ in 1 2 3 4 5; do
    if grep -q '^✓' status.txt; then return 0; fi
    follow_status
  done
  echo 'the advice leads in a circle' && return 1
}

all_up() { quorate status "$FOLDER/" -q | grep 'members are up'; }
