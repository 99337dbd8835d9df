if [ ! -e "$3" ] || [ ! -e "$status_file" ]; then
  echo "backups should be scheduled ($policy)"
  exit 1
fi
[ "$(systemctl show quorate-backup.timer -p ActiveState,UnitFileState,NeedDaemonReload |
  grep -cE '=(active|enabled|no)$')" = 3 ] || { echo 'the backup timer should be running'; exit 1; }
if [ "$(cat "$@" 2>/dev/null | sha256sum)" != "$sha256  -" ]; then
  echo "the backup timer needs a new script ($policy)"
  # The script of 0.9.0 or earlier still works.
  [ -z "$has_policy" ] || [ ! -e "$1" ] || grep -q '^after_file=' "$1" || exit "$outdated"
  exit 1
fi
if [ "$(printf %s "$(cat "$after_file" 2>/dev/null)" | sha256sum)" != "$after_sha256  -" ]; then
  echo "$after_file does not have the command in 'after'"
  exit 1
fi
