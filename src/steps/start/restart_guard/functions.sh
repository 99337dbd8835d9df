# A member that serves is restarted only while the others have a quorum without it.
@FUNCTIONS@
# silent URLS: the members that do not answer, apart from the one with one of these URLs.
silent() {
  members=$(ctl @URLS@ member list 2>/dev/null) || { echo 'any member'; return 1; }
  voters | {
    while read -r id url peer name; do
      case " $1 " in *" $url "* | *" $peer "*) continue ;; esac
      answers "$url" || echo "$name" &
    done
    wait
  }
}
# settled URLS SPARE WHY: at most so many are silent. Sets $down, their number.
settled() {
  for try in $(seq @TIMEOUT@); do
    if who=$(silent "$1"); then
      down=$(echo "$who" | grep -c . || :)
      [ "$down" -gt "$2" ] || return 0
    fi
    [ "$(date +%s)" -lt "$end" ] || break
    sleep 1
  done
  echo "$3: no answer from" $who
  return 1
}
