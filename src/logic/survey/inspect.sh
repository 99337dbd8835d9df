# Inspects a node that has data, and prints one fact per line. Read-only.
pem() {
  sed -n '/-----BEGIN CERTIFICATE/,/-----END CERTIFICATE/p' "$2" 2>/dev/null | head -c 400000 |
    base64 -w 3000 | sed "s/^/pem $1 /"
}

# etcd reads its CA file only when it starts.
ca_changed() { [ "$(stat -c %Y "$2")" -le "$(started_at "$1")" ] || echo 'ca changed'; }

# stopped_data DIR SECONDS: only while etcd is stopped, as it locks its database.
stopped_data() {
  db=$1/member/snap/db
  for ctl in /opt/etcd/current/etcdutl /usr/bin/etcdutl /usr/bin/etcdctl /usr/local/bin/etcdutl; do
    [ -x "$ctl" ] && break
  done
  status=$(ETCDCTL_API=3 timeout "$2" "$ctl" snapshot status "$db" -w json 2>&1)
  echo "$status" | revision_in "$db" | sed 's/^/revision /'
  echo "$status" | sed -n 's/^Error: /failure /p'
  echo "$status" | fatal | sed 's/^/failure /'
  timeout "$2" grep -aoz 'clusterVersion3\.[0-9]\.0' "$db" | tr '\0' '\n' | sed 's/^clusterVersion/data-version /' | sort -u
}

# failure_of DIR INVOCATION_ID: why that start ended, unless someone has changed etcd's data since.
failure_of() {
  await_crash
  ended=$(TZ=UTC systemctl show etcd -p ExecMainExitTimestamp --value)
  [ -n "$ended" ] && ended=${ended#* } && ended=$(TZ=UTC0 date -d "${ended% UTC}" +%s) || return 0
  [ -z "$(find "$1/member" -newerct "@$((ended + 1))" -print -quit)" ] || return 0
  [ -n "$2" ] || return 0
  reason=$(why_ended etcd "$2")
  [ -z "$reason" ] || printf '%s\n' "$reason" | sed 's/^/failure /'
  case $reason in *'found data inconsistency with peers'*) differing_peers "$2" ;; esac
}

# differing_peers INVOCATION_ID: the members with whose hash etcd's corruption check has disagreed.
differing_peers() {
  start_log etcd "$1" -n 2000 | grep -F 'found different hash values from remote peer' |
    sed -n 's/.*"remote-peer-endpoints": *\["\([^"]*\)".*/differs-from \1/p'
}

# last_failure DIR: the same for the last start. In a restart loop, the next one can begin meanwhile, and hide it.
last_failure() {
  for _ in 1 2 3; do
    id=$(systemctl show etcd -p InvocationID --value)
    failure_of "$1" "$id" | grep . && return
    [ "$(systemctl show etcd -p InvocationID --value)" != "$id" ] || return 0
  done
}

v2_keys() {
  case $(timeout "$2" /opt/etcd/current/etcdutl check v2store --data-dir "$1" 2>&1) in
    *'No custom content'*) echo 'v2 none' ;;
    *'custom '*'content'*) echo 'v2 found' ;;
  esac
}

# served_v2_keys DIR URL: prints nothing if the v2 API is off, or denies access.
served_v2_keys() {
  keys=$(timeout 5 env -i PATH="$1:$PATH" ETCDCTL_API=2 etcdctl --no-sync --endpoints "$2" ls / 2>/dev/null) || return 0
  if [ -n "$keys" ]; then echo 'v2 found'; else echo 'v2 none'; fi
}

# flags PROGRAM FLAG…: etcd parses its flags before it prints its version.
flags() {
  program=$1
  shift
  env -i "$program" "$@" --version >/dev/null 2>&1 && return
  for flag; do
    env -i "$program" "$flag" --version 2>&1 | fatal | sed "s/^/rejected ${flag%%=*} /"
  done
}

# refusal SKIPPED FLAG…: why $program does not start with the other flags. It gets a network of its own, and a
# data directory that cannot be created, so it checks its settings and ends without a trace.
refusal() {
  skipped=$1
  shift
  for kept; do
    shift
    [ "$kept" = "$skipped" ] || set -- "$@" "$kept"
  done
  url=http://0.0.0.0:2379
  timeout 5 unshare --net env -i "$program" "$@" --data-dir /proc/quorate-trial --listen-client-urls $url \
    --advertise-client-urls $url --listen-peer-urls http://0.0.0.0:2380 2>&1 | fatal | grep -v /proc/quorate-trial |
    sed 's/"msg":"discovery failed",//; s/"ts":[^,]*,//; s/^[0-9-]* [0-9:.]* . | //'
}

# values PROGRAM FLAG…: etcd checks most values only when it starts. A flag is at fault if the error depends on it.
values() {
  program=$1
  shift
  env -i "$program" "$@" --version >/dev/null 2>&1 || return 0
  reason=$(refusal '' "$@")
  [ -n "$reason" ] || return 0
  for flag; do
    [ "$(refusal "$flag" "$@")" = "$reason" ] || printf 'rejected %s %s\n' "${flag%%=*}" "$reason"
  done
}
