lock=/run/quorate-database.lock
[ ! -e $lock ] || flock -n $lock true || {
  echo "$busy"
  flock -w "$seconds" $lock true && echo "$released"
}
