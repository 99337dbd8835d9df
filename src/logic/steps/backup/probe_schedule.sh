if [ ! -e "$3" ] || [ ! -e "$status_file" ]; then
  echo "backups should be scheduled ($policy)"
  exit 1
fi
if [ "$(cat "$@" 2>/dev/null | sha256sum)" != "$sha256  -" ]; then
  echo "the timer's script is older than this quorate or the cluster file ($policy)"
  exit 1
fi
[ "$(systemctl show quorate-backup.timer -p ActiveState,UnitFileState,NeedDaemonReload |
  grep -cE '=(active|enabled|no)$')" = 3 ] || { echo 'the backup timer should be running'; exit 1; }
