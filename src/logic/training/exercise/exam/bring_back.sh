[ -d "$exam" ] || exit 0
rm -f /etc/ssh/ssh_config.d/quorate-exam.conf
[ ! -e /root/.ssh/authorized_keys ] || sed -i '/ quorate-exam$/d' /root/.ssh/authorized_keys

if [ -e "$exam/begun" ]; then
  work=/root/exam.$(date -u +%Y%m%dT%H%M%SZ)
  keep() { mkdir -p "$work${1%/*}" && mv "$1" "$work$1"; }
  # The student's unit can have any name.
  own_units=$(find /etc/systemd/system /usr/lib/systemd/system /lib/systemd/system -maxdepth 1 -type f \
    -name '*.service' -newer "$exam/begun" -exec grep -l '^ExecStart=.*etcd' {} + 2>/dev/null)
  for unit in etcd.service $own_units $(ps -C etcd -o unit= | awk '/\.service$/ && !/^(ssh|user@)/'); do
    SYSTEMCTL_SKIP_SYSV=1 systemctl -q disable "${unit##*/}" 2>/dev/null
    systemctl stop --no-block "${unit##*/}" 2>/dev/null
  done
  # A member whose peers are stopping too would wait for them, and one may run in a shell.
  ps -C etcd -o pid= | xargs -r kill -KILL 2>/dev/null
  systemctl stop etcd 2>/dev/null
  for unit in $own_units; do [ ! -e "$unit" ] || keep "$unit" || exit 1; done
  each_file keep && rm "$exam/begun" || exit 1
fi

if [ -e "$exam/saved" ]; then
  # The package would start an etcd of its own.
  unmask
  ln -s /dev/null /etc/systemd/system/etcd.service
  systemctl daemon-reload
  if [ -s "$exam/packages" ]; then install_packages --no-upgrade; else remove_packages; fi || exit 1
  unmask
  # Purging the package removes the user etcd, which can come back with other IDs.
  id etcd >/dev/null 2>&1 || useradd -r -U -M -s /usr/sbin/nologin etcd || exit 1
  chown -hR --from="$(cat "$exam/uid")" etcd "$exam/lab" && chown -hR --from=":$(cat "$exam/gid")" :etcd "$exam/lab" &&
    install -d -o etcd -g etcd -m 0700 "$data" || exit 1
  for copy in $files "$exam/lab$data"/*; do
    file=${copy#"$exam/lab"}
    ! exists "$exam/lab$file" || { rm -rf "$file" && cp -a "$exam/lab$file" "$file"; } || exit 1
  done
  sync -f "$data" /etc && rm "$exam/saved" || exit 1
fi

systemctl daemon-reload
systemctl reset-failed etcd 2>/dev/null
units=$(cat "$exam/units" 2>/dev/null)
for unit in $units; do SYSTEMCTL_SKIP_SYSV=1 systemctl -q enable "$unit" || exit 1; done
for unit in $units; do systemctl start --no-block "$unit" || exit 1; done
rm -rf "$exam"
