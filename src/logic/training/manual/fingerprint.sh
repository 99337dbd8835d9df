# shellcheck disable=SC2154 # the caller sets $data
# A reload of systemd recreates its directory of generated units.
stat -c '%n %z' /etc/etcd /etc/etcd/* /etc/default /etc/default/etcd "$data" /opt/etcd \
  /var/lib/dpkg/status /var/lib/apt/lists /run/systemd/system /run/systemd/generator \
  /etc/systemd/system /etc/systemd/system/multi-user.target.wants 2>/dev/null
systemctl show etcd -p ActiveState,MainPID
