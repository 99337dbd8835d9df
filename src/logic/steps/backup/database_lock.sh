# A snapshot and a defragmentation at the same time can freeze the member.
lock_database() {
  exec 8>/run/quorate-database.lock
  flock -n 8 && return
  echo 'database lock: busy' >&2
  flock -w 600 8 || fail 'another backup or defragmentation has been running for 10 minutes'
  echo 'database lock: taken' >&2
}
