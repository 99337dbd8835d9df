settings=$(read_settings /etc/default/etcd 2>/dev/null)
set -- "$(echo "$settings" | sed -n 's/^ETCD_DATA_DIR=//p')"/member/wal/*.wal
if [ -e "$1" ]; then
  od -An -v -tx1 -N 256 "$1" | tr -d ' \n' | grep -q "$ids_hex"
else
  echo "$settings" | grep -qxF "ETCD_INITIAL_ADVERTISE_PEER_URLS=$peer_url"
fi || { echo 'that machine has neither the data nor the settings of the member'; exit 1; }
systemctl disable -q --now quorate-backup.timer 2>/dev/null
# The command in `after` may have the password of the off-site backups.
rm -f "$after_file"
SYSTEMCTL_SKIP_SYSV=1 systemctl disable -q etcd && systemctl stop --no-block etcd
status=$?
delete_keys && exit "$status"
