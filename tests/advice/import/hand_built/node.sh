# Builds and breaks a member with plain commands, as the variables of the case say.

number=$(hostname | tail -c 2)
# first_address NUMBER: in the state `moved`, the first machine has had another one.
first_address() { if [ "$STATE-$1" = moved-1 ]; then echo "$NET.131"; else echo "$NET.$((31 + $1))"; fi; }

own=$NET.$((31 + number))
[ "$STATE" != moved ] || [ -e /srv/broken ] || own=$(first_address "$number")
[ "$SETTINGS" != untouched ] || own=127.0.0.1
ssl=/etc/etcd/ssl
# In the state `scheme`, TLS is added later.
case_tls=$TLS
[ "$STATE" != scheme ] || [ -e /srv/broken ] || TLS=plain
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

# name_of NUMBER
name_of() {
  case ${NAMES:-simple} in
    simple) echo "icc-etcd-$1" ;;
    dotted) echo "etcd-$NET.$((31 + $1))" ;;
    at) echo "etcd@$NET.$((31 + $1))" ;;
  esac
}

# ctl ARGUMENT…: the owner's own client.
ctl() {
  [ "$TLS" = plain ] || set -- --cacert $ssl/ca.pem --cert /srv/client.pem --key /srv/client-key.pem "$@"
  etcdctl --endpoints "$scheme://$own:2379" "$@"
}

# One flag and its value on each line.
settings() {
  cat <<END
name $(name_of "$number")
data-dir $data
initial-cluster $(for n in $MEMBERS; do echo "$(name_of "$n")=$scheme://$(first_address "$n"):2380"; done | paste -sd ,)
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
  mkdir -p "$programs"
  [ "$SOURCE" = package ] || mv /root/etcd /root/etcdctl "$programs"
  [ "$STATE-$number" != moved-1 ] || ip address add "$own/24" dev host0
  configure_member
  if [ "$STATE" = nohup ]; then start_with_nohup; else systemctl start --no-block etcd; fi
}

configure_member() {
  mkdir -p /etc/etcd "$data"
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
  [ "$STATE" != nohup ] || return 0
  command="$programs/etcd $arguments"
  [ "$STATE" != unready ] || command="/bin/sh -c '$command 2>&1 | logger'"
  if [ "$SOURCE-${UNIT:-vendor}" = package-vendor ]; then override_unit; else write_unit; fi
  systemctl daemon-reload
  if [ "${BOOT:-enabled}" = enabled ]; then systemctl enable -q etcd; else systemctl disable -q etcd; fi 2>/dev/null
}

start_with_nohup() (
  set -a
  # shellcheck disable=SC1090 # configure_member has written it.
  [ "$SETTINGS" != variables ] || . "$variables"
  cd /srv || exit
  # shellcheck disable=SC2086 # several words.
  nohup setpriv --reuid "$OWNER" --regid "$OWNER" --init-groups "$programs/etcd" $arguments </dev/null >etcd.log 2>&1 &
)

# As `systemctl edit` does. etcd refuses a flag whose variable is set too.
override_unit() {
  [ "$OWNER" = root ] || [ "$command" != '/usr/bin/etcd ' ] || [ "$variables" != /etc/default/etcd ] || return 0
  mkdir -p /etc/systemd/system/etcd.service.d
  {
    printf '%s\n' '[Service]' "User=$OWNER"
    [ "$variables" = /etc/default/etcd ] || printf '%s\n' EnvironmentFile= "EnvironmentFile=-$variables"
    [ "$command" = '/usr/bin/etcd ' ] || printf '%s\n' Environment= ExecStart= "ExecStart=$command"
    [ "$STATE" != unready ] || echo TimeoutStartSec=10min
  } >/etc/systemd/system/etcd.service.d/override.conf
}

write_unit() {
  printf '%s\n' '[Service]' Type=notify "User=$OWNER" "EnvironmentFile=-$variables" "ExecStart=$command" \
    Restart=on-failure RestartSec=5 '[Install]' WantedBy=multi-user.target >"$units/etcd.service"
  [ "$STATE" != unready ] || sed -i '/^Type=/a TimeoutStartSec=10min' "$units/etcd.service"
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

# edit_settings SED-SCRIPT: changes them wherever they are, and restarts etcd.
edit_settings() {
  for file in "$variables" /etc/etcd/etcd.yml "$units/etcd.service" /etc/systemd/system/etcd.service.d/override.conf; do
    [ ! -e "$file" ] || sed -i -E "$1" "$file"
  done
  systemctl daemon-reload
  systemctl stop etcd
  systemctl start --no-block etcd
}

# The owner edits the settings, and forgets the member list. Unless `restarted`, only one member changes.
disagree() {
  case $STATE-$SINCE-$number in
    scheme-*) TLS=$case_tls scheme=https && systemctl stop etcd && configure_member && systemctl start --no-block etcd ;;
    port-restarted-* | port-*-"${MEMBERS##* }") edit_settings 's/:2380/:2390/g' ;;
    listener-*-3) edit_settings 's,(listen.peer.urls[^/]*//)[0-9.]*,\1127.0.0.1,I' ;;
    moved-restarted-1) ip address del "$own/24" dev host0 && edit_settings "s/$own/$N1/g" ;;
    moved-*-1) ip address del "$own/24" dev host0 ;;
    misadded-*-3) systemctl stop etcd && rm -r "${data:?}"/* ;;
  esac
  touch /srv/broken
}

# Adds the third member again, with a mistake in its address.
add_wrongly() {
  [ "$STATE" = misadded ] || return 0
  for id in $(ctl member list | grep -F "//$N3:" | cut -d , -f 1); do ctl member remove "$id"; done
  ctl member add "$(name_of 3)" --peer-urls "$scheme://$NET.43:2380"
}

break_member() {
  case $STATE in
    scheme | port | listener | moved | misadded) disagree; return ;;
    unready | nohup) return ;;
  esac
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
    expired-* | unstarted-one | twodead-* | scheme-* | port-* | listener-* | moved-*) ss -ltn | grep -q ':23[89]0 ' ;;
    misadded-*) [ "$number" = 3 ] || ctl get kept | grep -q yes ;;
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
