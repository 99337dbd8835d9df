# silent URLS: the members that do not answer, apart from the one with one of these URLs.
silent() {
  members=$(ctl "$endpoints" member list 2>/dev/null) || { echo 'any member'; return 1; }
  voters | {
    while read -r id url peer name; do
      case " $1 " in *" $url "* | *" $peer "*) continue ;; esac
      answers "$(url_of "$id")" || echo "$name" &
    done
    wait
  }
}
# settled URLS SPARE WHY: at most so many are silent. Sets $down, their number.
settled() {
  for _ in $(seq "$health_timeout"); do
    if who=$(silent "$1"); then
      down=$(echo "$who" | grep -c . || :)
      [ "$down" -gt "$2" ] || return 0
    fi
    [ "$(date +%s)" -lt "$end" ] || break
    sleep 1
  done
  # shellcheck disable=SC2086 # joins the lines
  echo "$3: no answer from" $who
  return 1
}
# require_quorum_without URLS WHY: exits unless the other voters in $members have a quorum by the time $end.
require_quorum_without() {
  all=$(voters | wc -l)
  # How many of the others a quorum can do without.
  spare=$((all - all / 2 - 2))
  [ "$spare" -ge 0 ] || spare=0
  settled "$1" "$spare" "$2" || exit 1
}
