# icc-etcd/ is the operator's folder, and copy/ the one on a monitoring host.

# The copy knows the host keys of only the first three machines.
update_copy() {
  rm -rf copy && cp -a icc-etcd copy
  grep -vF "$N4" "$LAB/known_hosts" >copy/known_hosts
  FOLDER=copy set_line ssh 'known_hosts = "known_hosts"'
}

log_in_as() { FOLDER=copy set_line ssh "user = \"$1\""; }

# monitor ARGUMENT…: quorate on the monitoring host.
monitor() { QUORATE_STATE=$HOME/monitor quorate "$@" copy/; }

# start_application NUMBER: moves the application to that machine. It keeps a connection open.
start_application() {
  # etcdctl ends its watch if its member has no leader for a moment, and the unit is then gone.
  [ ! -e application ] || on "$(cat application)" systemctl stop application || [ $? = 5 ]
  echo "$1" >application
  # The exit code is 4 in the scripts whose firewall does not admit this computer.
  quorate connect etcdctl icc-etcd/ --into app --install-dir /root/app || [ $? = 4 ]
  unpack_etcdctl
  tar -c app programs | on "$1" 'tar -x && systemd-run --collect -u application sh -c ". /root/app/etcdctl.env; exec /root/programs/etcdctl watch key"'
  application_writes
}

application_writes() { on "$(cat application)" '. app/etcdctl.env; programs/etcdctl --command-timeout 30s put key value'; }

# change KIND: the operator changes the cluster, and the copy stays behind.
change() {
  update_copy
  case $1 in
    nothing) return ;;
    setting) set_line etcd.settings 'snapshot-count = "30000"' ;;
    upgrade) use_release 3.6.18 ;;
    renewal) quorate certs renew icc-etcd/ ;;
    replacement)
      on 1 systemctl disable --now etcd
      remove_member 1
      add_member 4
      quorate replace icc-etcd-1 icc-etcd/
      return
      ;;
  esac
  quorate up icc-etcd/
}

# Evaluates the shipped rules on the metrics. promtool's clock starts at 0.
raises_no_alert() {
  sed 's/@CLUSTER@/icc-etcd/g' "$ROOT/src/logic/connect/templates/etcd-alerts.yml" >rules.yml
  monitor status --prometheus | awk -v now="$(date +%s)" '
    BEGIN { print "rule_files: [rules.yml]\ntests:\n- interval: 1m\n  input_series:" }
    /^quorate_/ { printf "  - { series: \047%s\047, values: %.0f+0x2 }\n", $1, $1 ~ /_timestamp_/ ? $2 - now : $2 }
    END { print "  promql_expr_test: [{ expr: ALERTS, eval_time: 1m, exp_samples: [] }]" }' >alerts.yml
  "$ROOT/scripts/promtool" test rules alerts.yml
}

# severity PROGRAM COMMAND…: prints 0 for a success, 1 for a warning, and 2 for a failure.
severity() (
  build=$1
  shift
  PROGRAM=$build monitor "$@" >/dev/null 2>&1 && echo 0 || echo $(($? == 4 ? 1 : 2))
)

is_no_worse_than_before() {
  now=$(severity "$PROGRAM" "$@")
  [ "$now" != 0 ] || return 0
  [ "$(severity "$QUORATE_BASELINE" "$@")" -ge "$now" ] || { echo "$* was better in the baseline" && return 1; }
}

# stays_green CHANGE USER: one case of the comparison with the baseline. The scripts `baseline_*` together
# cover every pair of a change, a user, a firewall and a place of the application.
stays_green() {
  change "$1" >change.txt || { cat change.txt && return 1; }
  log_in_as "$2"
  application_writes
  monitor status
  raises_no_alert
  for command in check members; do is_no_worse_than_before $command; done
  is_no_worse_than_before plan --live
  is_no_worse_than_before backup --list

  [ "$1" = replacement ] && number=4 || number=3
  on "$number" systemctl stop etcd
  application_writes || application_writes # The first write can fall into the election.
  [ "$(severity "$PROGRAM" status)" = 1 ]
  on "$number" systemctl start etcd
}

# The scripts `both_directions*` take one cluster through the table in src/logic/status_checks/tests.rs.
# The operator has the build $WRITER, and copy/ stays as it was after the setup.
operator() { PROGRAM=$WRITER quorate "$@" icc-etcd/ >operator.txt 2>&1 || { cat operator.txt && return 1; }; }

set_up_for_table() {
  use_release 3.5.37
  set_line firewall "clients = [\"$N5\"]"
  set_line backup 'schedule = "yearly"'
  set_line etcd.settings 'auto-compaction-retention = "3h"'
  set_line etcd.settings 'max-wals = "7"'
  operator up
  start_application 5
  update_copy
  set_line etcd.settings 'max-snapshots = "6"'
  operator up
}

# exit_codes CODES: those of `status` in a current folder with and without sudo, and then in the older one.
exit_codes() {
  rm -rf current && cp -a icc-etcd current
  codes=
  for folder in current copy; do
    for user in admin watcher; do
      FOLDER=$folder set_line ssh "user = \"$user\""
      QUORATE_STATE=$HOME/monitor quorate status "$folder/" && codes=${codes}0 || codes=$codes$?
    done
  done
  [ "$codes" = "$1" ] || { echo "the exit codes are $codes, not $1" && return 1; }
}

is_green() { application_writes && exit_codes 0000 && raises_no_alert; }

on_members() { for number in 1 2 3; do on $number "$@"; done; }

edit_settings() { on_members "sed -i '$1' /etc/default/etcd"; }

member_id() { on 2 'bash -lc "etcdctl member list"' | grep "icc-etcd-$1" | cut -d , -f 1; }

stays_at_0() { quorate status icc-etcd/ && monitor status; }
