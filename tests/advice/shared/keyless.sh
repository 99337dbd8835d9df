# A monitoring host with a git clone of the folder, in monitor/icc-etcd/. It has no key and no SSH login.

add_metrics_port() { set_line etcd.settings 'listen-metrics-urls = "http://{address}:2381"'; }

# clone_for_monitor [USER]: USER is its SSH user; by default, one that the machines do not have.
clone_for_monitor() (
  export GIT_CONFIG_NOSYSTEM=1
  echo '*-key.pem' >>icc-etcd/.gitignore
  git init -q icc-etcd
  git -C icc-etcd add -A
  git -C icc-etcd -c user.name=Operator -c user.email=operator@example.org commit -q --allow-empty -m Change
  rm -rf monitor
  git clone -q icc-etcd monitor/icc-etcd
  if grep -rl 'PRIVATE KEY' monitor; then return 1; fi
  FOLDER=monitor/icc-etcd set_line ssh "user = \"${1:-stranger}\""
)

# keyless ARGUMENT…: quorate on that host, with an empty state folder.
keyless() (
  cd monitor || return
  QUORATE_STATE=$(mktemp -d "$PWD/state.XXXXXX") quorate "$@" icc-etcd/
)

# The samples that do not depend on the moment of the poll.
steady_samples() { grep '^quorate_' | grep -v '_status_timestamp_\|_remaining_\|_size_bytes'; }

# Prints the monitor's metrics, and fails unless they are the same with the keys.
compare_metrics() {
  keyless status --prometheus | steady_samples >without-key.prom
  cp icc-etcd/*-key.pem monitor/icc-etcd
  keyless status --prometheus | steady_samples >with-key.prom
  rm monitor/icc-etcd/*-key.pem
  diff with-key.prom without-key.prom && cat without-key.prom
}

# watch_while COMMAND…: polls with and without a key until the command has ended. Prints each verdict
# and its findings, and fails if the command does.
watch_while() {
  rm -f ended
  { "$@" >command.txt 2>&1 && echo 0 >ended || echo 1 >ended; } &
  until [ -s ended ]; do
    quorate status icc-etcd/ -q || :
    keyless status -q || :
  done
  wait
  [ "$(cat ended)" = 0 ] || { cat command.txt && return 1; }
}
