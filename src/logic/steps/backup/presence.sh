# Prints whether the node still has a scheduled backup. Prints nothing if this user cannot tell.

# look_for PREFIX
look_for() (
  for backup in "$1"*_scheduled.db; do
    [ ! -e "$backup" ] || { echo present; exit; }
  done
  folder=${1%/*}/
  [ ! -d "$folder" ] || [ -r "$folder" ] || { echo hidden; exit; }
  # A folder looks absent if one above it is closed.
  until [ -d "$folder" ]; do folder=${folder%/*/}/; done
  [ -x "$folder" ] || echo hidden
)

# After `dir` has changed, only the timer's summary tells where the last backup went.
last_prefix=
[ ! -r "$backup_summary" ] || while read -r kind _ _ path; do
  case $kind,$path in backup,/*_*_scheduled.db) last_prefix=${path%_*_scheduled.db}_ ;; esac
done <"$backup_summary"
case $(look_for "$backup_prefix"; look_for "${last_prefix:-$backup_prefix}") in
  *present*) echo 'scheduled-backups present' ;;
  '') echo 'scheduled-backups absent' ;;
esac
