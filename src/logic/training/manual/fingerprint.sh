# shellcheck disable=SC2154 # the caller sets $data
# The arguments are further paths. A reload of systemd recreates its directory of generated units.
stat -c '%n %z' /etc/etcd /etc/etcd/* /etc/default /etc/default/etcd "$data" /opt/etcd \
  /var/lib/dpkg/status /var/lib/apt/lists /run/systemd/system /run/systemd/generator \
  /etc/systemd/system /etc/systemd/system/multi-user.target.wants "$@" 2>/dev/null
# systemd keeps this link from a unit's start to its end.
[ ! -L /run/systemd/units/invocation:etcd.service ] || systemctl show etcd -p ActiveState,MainPID
