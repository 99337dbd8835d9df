# Builds and breaks a member with plain commands, as the variables of the case say.

number=$(hostname | tail -c 2)
own=$NET.$((31 + number))
[ "$SETTINGS" != untouched ] || own=127.0.0.1
ssl=/etc/etcd/ssl
if [ "$TLS" = plain ]; then scheme=http; else scheme=https; fi
# shellcheck disable=SC2153 # the case sets DATA.
case $DATA-$SOURCE in
  usual-package) data=/var/lib/etcd/default ;;
  usual-usrbin) data=/var/lib/etcd/default.etcd ;;
  usual-*) data=/var/lib/etcd ;;
  *) data=/data/etcd ;;
esac
case $SOURCE in
  release) programs=/usr/local/bin ;;
  opt) programs=/opt/etcd/bin ;;
  *) programs=/usr/bin ;;
esac
PATH=$PATH:$programs
if [ "${UNIT:-vendor}" = etc ]; then units=/etc/systemd/system; else units=/usr/lib/systemd/system; fi
if [ "${FILE:-default}" = default ]; then variables=/etc/default/etcd; else variables=/etc/etcd/etcd.conf; fi

is_member() { [ "$number" -le "${MEMBERS##* }" ]; }
is_wiped() { [ "$STATE" = wiped ] && [ "$number" = "${MEMBERS##* }" ]; }

# ctl ARGUMENT…: the owner's own client.
ctl() {
  [ "$TLS" = plain ] || set -- --cacert $ssl/ca.pem --cert /srv/client.pem --key /srv/client-key.pem "$@"
  etcdctl --endpoints "$scheme://$own:2379" "$@"
}

# One flag and its value on each line.
settings() {
  cat <<END
name icc-etcd-$number
data-dir $data
initial-cluster $(for n in $MEMBERS; do echo "icc-etcd-$n=$scheme://$NET.$((31 + n)):2380"; done | paste -sd ,)
initial-cluster-state new
initial-cluster-token by-hand
listen-peer-urls $scheme://$own:2380
initial-advertise-peer-urls $scheme://$own:2380
listen-client-urls $scheme://$own:2379,$scheme://127.0.0.1:2379
advertise-client-urls $scheme://$own:2379
END
  [ "$WAL" = inside ] || echo "wal-dir $data/wal"
  [ "$STATE" != full ] || echo quota-backend-bytes 4000000
}

# tls_settings PROFILE PREFIX
tls_settings() {
  case $TLS in plain) return ;; shared) set -- etcd "$2" ;; esac
  printf '%s\n' "$2client-cert-auth true" "$2trusted-ca-file $ssl/ca.pem" "$2cert-file $ssl/$1.pem" "$2key-file $ssl/$1-key.pem"
}

all_settings() { settings && tls_settings server '' && tls_settings peer peer-; }

yaml() {
  settings
  [ "$TLS" != plain ] || return 0
  echo client-transport-security: && tls_settings server '  '
  echo peer-transport-security: && tls_settings peer '  '
}

# Debian's package starts an etcd of its own, on localhost.
start_package() { systemctl unmask etcd && systemctl enable --now etcd; } 2>/dev/null

# A machine that has no member of the cluster.
build_other() { [ "${OTHERS:-}" != packaged ] || start_package; }

build_member() {
  [ "$SETTINGS" != untouched ] || { start_package; return; }
  mkdir -p /etc/etcd "$data" "$programs"
  [ "$SOURCE" = package ] || mv /root/etcd /root/etcdctl "$programs"
  arguments=
  case $SETTINGS in
    flags) arguments=$(all_settings | sed 's/^/--/; s/ /=/' | xargs) ;;
    variables) all_settings | awk '{ gsub(/-/, "_", $1); print "ETCD_" toupper($1) "=\"" $2 "\"" }' >$variables ;;
    yaml) yaml | sed 's/\([a-z]\) /\1: /' >/etc/etcd/etcd.yml && arguments='--config-file /etc/etcd/etcd.yml' ;;
  esac

  id "$OWNER" >/dev/null 2>&1 || useradd --system "$OWNER"
  chown -R "$OWNER:" /etc/etcd "$data"
  chmod 700 "$data"
  # etcd creates a missing parent with that mode too.
  [ "$OWNER-$DATA-$SOURCE" != root-usual-usrbin ] || chmod 700 /var/lib/etcd
  if [ "$SOURCE-${UNIT:-vendor}" = package-vendor ]; then override_unit; else write_unit; fi
  systemctl daemon-reload
  if [ "${BOOT:-enabled}" = enabled ]; then systemctl enable -q etcd; else systemctl disable -q etcd; fi 2>/dev/null
  systemctl start --no-block etcd
}

# As `systemctl edit` does. etcd refuses a flag whose variable is set too.
override_unit() {
  [ "$OWNER" = root ] || [ -n "$arguments" ] || [ "$variables" != /etc/default/etcd ] || return 0
  mkdir -p /etc/systemd/system/etcd.service.d
  {
    printf '%s\n' '[Service]' "User=$OWNER"
    [ "$variables" = /etc/default/etcd ] || printf '%s\n' EnvironmentFile= "EnvironmentFile=-$variables"
    [ -z "$arguments" ] || printf '%s\n' Environment= ExecStart= "ExecStart=/usr/bin/etcd $arguments"
  } >/etc/systemd/system/etcd.service.d/override.conf
}

write_unit() {
  printf '%s\n' '[Service]' Type=notify "User=$OWNER" "EnvironmentFile=-$variables" "ExecStart=$programs/etcd $arguments" \
    Restart=on-failure RestartSec=5 '[Install]' WantedBy=multi-user.target >"$units/etcd.service"
}

# Leaves only the SSH keys of the old system.
reinstall() {
  systemctl disable --now etcd
  [ "$SOURCE" != package ] || dpkg --purge etcd-server etcd-client
  rm -rf /etc/etcd "$variables" "$data" /opt/etcd "$programs"/etcd* /etc/systemd/system/etcd.service* "$units/etcd.service"
  systemctl daemon-reload
}

break_cluster() {
  case $STATE in
    full)
      while head -c 500000 /dev/zero | tr '\0' x | ctl put large >/dev/null 2>&1; do :; done
      ctl alarm list | grep NOSPACE
      ;;
    # Some releases then list the members, which takes the quorum that has just been lost.
    unstarted) ctl member add later --peer-urls "$scheme://$N4:2380" 2>&1 | grep 'added to cluster' ;;
  esac
}

break_member() {
  if [ "$STATE" = stopped ]; then
    systemctl stop etcd
    case $BOOT in disabled) systemctl disable -q etcd ;; masked) systemctl mask -q etcd ;; esac
  elif is_wiped; then
    systemctl stop etcd
    rm -r "${data:?}"/*
    # The only member would start as a healthy, empty cluster.
    [ "$SINCE-$SIZE" != restarted-three ] || systemctl start --no-block etcd
  elif [ "$SINCE" = restarted ] && [ "$STATE" != wiped ]; then
    systemctl stop etcd
    systemctl start --no-block etcd
  fi
}

has_settled() {
  case $STATE-$SIZE in
    stopped-*) ;;
    expired-* | unstarted-one | twodead-*) ss -ltn | grep -q :2380 ;;
    *) if is_wiped; then ! pgrep -x etcd; else ctl get kept | grep -q yes; fi ;;
  esac
}

serves_as_before() {
  if [ "$TLS" = plain ] || [ "$STATE-$SIZE" = wiped-one ]; then
    # shellcheck disable=SC1091 # quorate has written it.
    . /etc/profile.d/etcdctl.sh
    ctl() { etcdctl "$@"; }
  fi
  ctl put writable yes
  [ "$(ctl member list | wc -l)" = "${MEMBERS##* }" ]

  # The only copy of the key was deleted, so that cluster starts over.
  [ "$STATE-$SIZE" != wiped-one ] || return 0
  ctl get kept | grep yes
  ctl endpoint status | grep -F " $VERSION,"
  find "/proc/$(pgrep -x etcd)/fd" -lname "$data/member/snap/db" | grep .
}

# Returns just after a start has timed out, while systemd pauses before the next one.
await_pause() {
  for unit_state in start auto-restart; do
    until [ "$(systemctl show etcd -p SubState --value)" = "$unit_state" ]; do sleep 0.1; done
  done
}
