# json_number NAME JSON
json_number() {
  case $2 in *"\"$1\":"[-0-9]*) ;; *) return 1 ;; esac
  set -- "${2##*"\"$1\":"}"
  echo "${1%%[!-0-9]*}"
}

own_status() { own_ctl endpoint status -w json 2>/dev/null; }

# find_url ID PEER_URLS CLIENT_URLS: prints the URL at which that member answers. It may advertise
# localhost, or an address that only its clients can reach.
find_url() {
  peer_host=${2%%,*}
  peer_host=${peer_host#*://}
  for candidate in $(echo "$3" | tr , '\n' | sed "h; s|//.*:|//${peer_host%:*}:|; G" | awk '!seen[$0]++'); do
    answered=$(json_number member_id "$(other_ctl "$candidate" endpoint status -w json 2>/dev/null)") || continue
    [ "$(printf %x "$answered")" != "$1" ] || { echo "$candidate"; return; }
  done
}

# print_hash LABEL REVISION COMMAND…: prints the label, the range of revisions, and their hash.
# It prints "denied" if etcd's authentication refuses, which no further attempt would change.
print_hash() {
  label=$1 requested=$2
  shift 2
  answer=$("$@" endpoint hashkv --rev "$requested" --command-timeout "${hash_timeout}s" -w json 2>&1) || {
    case $answer in *'permission denied'* | *'authentication failed'* | *'user name is empty'*) echo denied ;; esac
    return 0
  }
  [ "$requested" != 0 ] || requested=$(json_number revision "$answer") || return 0
  echo "$label $(json_number compact_revision "$answer")..$requested $(json_number hash "$answer")"
}

# tally VOTERS IS_IDLE: reads those lines, and prints a verdict and the number of hashes behind it.
# Different ranges cannot be compared, unless nothing moves: then the range itself is the difference.
tally() {
  awk -v quorum=$(($1 / 2 + 1)) -v is_idle="$2" '
    { range[NR] = $2; value[NR] = $2 " " $3; if ($1 == "own") own = NR }
    END {
      for (i = 1; own && i <= NR; i++) {
        if (!is_idle && range[i] != range[own]) continue
        compared++
        if (++votes[value[i]] >= quorum) winner = value[i]
      }
      differs = compared > votes[value[own]]
      if (winner == "") verdict = differs ? "disputed" : "unknown"
      else if (winner != value[own]) verdict = "outvoted"
      else verdict = differs ? "others-differ" : "agrees"
      print verdict, compared + 0
    }'
}

# compare_data: prints what the hashes of all voting members say about this member's data.
#   agrees         a majority has the same data
#   others-differ  the same, but another member has different data
#   outvoted       a majority has other data
#   disputed       the members have different data, and none has a majority
#   unknown        too few members have answered
compare_data() (
  status=$(own_status)
  if ! { own_id=$(json_number member_id "$status") && voters=$(own_ctl member list 2>/dev/null | grep -v ', true$'); }; then
    echo unknown
    exit
  fi
  size=$(echo "$voters" | wc -l)
  [ "$size" -gt 1 ] || { echo agrees; exit; }

  # A member that is down would hold up each attempt for the long timeout of a hash.
  urls=$(echo "$voters" | grep -v "^$(printf %x "$own_id")," | sed 's/, / /g' | {
    while read -r id _ _ peer_urls client_urls _; do find_url "$id" "$peer_urls" "$client_urls" & done
    wait
  })
  [ -n "$urls" ] || { echo unknown; exit; }
  answering=$(($(echo "$urls" | wc -l) + 1))
  hash_timeout=$((30 + $(stat -c %s "$db" 2>/dev/null || echo 0) / 1000000))

  # A compaction can spoil an attempt, so a difference counts only if it shows three times.
  result=unknown differences=0 attempts=0 hashes='' deadline=$(($(date +%s) + 2 * hash_timeout))
  while [ $((attempts += 1)) -le 40 ] && [ "$(date +%s)" -lt "$deadline" ]; do
    earlier_status=$status earlier_hashes=$hashes status=$(own_status)
    revision=$(json_number revision "$status") || break
    # 0 is the current revision. For that of its last compaction, etcd gives an error or a stored hash.
    [ "$revision" != "$(json_number revision "$earlier_status")" ] || revision=0
    hashes=$({
      print_hash own "$revision" own_ctl &
      for other in $urls; do print_hash "$other" "$revision" other_ctl "$other" & done
      wait
    } | sort)
    case $hashes in *denied*) break ;; esac

    is_idle=0
    [ "$hashes" != "$earlier_hashes" ] || is_idle=1
    outcome=$(echo "$hashes" | tally "$size" "$is_idle")
    case $outcome in
      agrees*) result=agrees && break ;;
      "unknown $answering") break ;;
      unknown*) continue ;;
      outvoted* | others-differ* | "disputed $answering") result=${outcome% *} ;;
      *) [ "$result" != unknown ] || result=disputed; continue ;;
    esac
    [ $((differences += 1)) -lt 3 ] || break
    sleep 1
  done
  echo "$result"
)
