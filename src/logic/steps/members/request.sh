# answering ID: counts the voters other than ID that serve a linearizable read.
answering() {
  voters | {
    while read -r id _; do
      [ "$id" = "$1" ] || { answers "$(url_of "$id")" && echo up; } &
    done
    wait
  } | grep -c up
}
# request ERRORS ARG…: sends the request and exits. Retries while the error matches the pattern ERRORS.
# etcd refuses changes until all members have been connected for five seconds.
request() {
  transient=$1
  shift
  for _ in $(seq 30); do
    said=$(ctl "$own" "$@" 2>&1) && { echo "$said"; exit 0; }
    echo "$said" | grep -qE "$transient" || break
    sleep 1
  done
  echo "$said"
  exit 1
}
