# Whether the backups share etcd's disk, and the user has not asked for a certain number of them.
yields_to_etcd() { [ -n "$keeps_week" ] && [ "$(stat -L -c %d "${prefix%/*}" 2>/dev/null)" = "$(stat -L -c %d "$data")" ]; }

# Puts each backup's kind and size before its line of the ledger.
classify() {
  while read -r id revision path; do
    kind=elsewhere bytes=0
    case $path in "$prefix"*)
      bytes=$(stat -c %s "$path" 2>/dev/null) || continue
      kind=good
      [ ! -e "$path.note" ] || kind=uncompared
      { is_intact "$path" && ! is_doubted "$path"; } || kind=doubtful ;;
    esac
    echo "$kind $bytes $id $revision $path"
  done
}

# prune COUNT: reads the ledger, deletes backups, and prints the lines that remain. Each kind is counted
# apart, so that none pushes out a better one. With an empty COUNT, only a lack of space deletes any.
prune() {
  first_day='' free_kib=''
  [ -z "$keeps_week" ] || first_day=$(date -u -d "@$(($(date +%s) - 6 * 86400))" +%Y%m%d)
  ! yields_to_etcd || free_kib=$(df -Pk "$data" | awk 'END { print $4 }')
  classify | awk -v keep="$1" -v first_day="$first_day" -v free_kib="$free_kib" -v prefix="$prefix" '
    {
      kind[NR] = $1; bytes[NR] = $2; line[NR] = $3 " " $4 " " $5; total += $2
      day = substr($5, length(prefix) + 1, 8)
      is_daily = !days[$1, day]++ && first_day != "" && day >= first_day && $1 != "doubtful"
      fate[NR] = ++count[$1] <= keep + 0 || keep == "" || is_daily || $1 == "elsewhere" ? "stays" : "old"
    }
    END {
      # The backups get half of the space that would be free without them. The newest and the best always stay.
      split("good uncompared doubtful", kinds)
      for (k = 1; k <= 3 && free_kib != ""; k++) for (i = 1; i <= NR; i++) {
        if (kind[i] != kinds[k] || fate[i] != "stays") continue
        if (used && i > 1 && used + bytes[i] > (free_kib * 1024 + total) / 2) fate[i] = "large"
        used += bytes[i]
      }
      for (i = 1; i <= NR; i++) print fate[i], line[i]
    }' | while read -r fate id revision path; do
    [ "$fate" != large ] || echo "Deleting $path, to leave space for etcd" >&2
    { [ "$fate" != stays ] && rm -f "$path" "$path.note" "$verdicts/${path##*/}"; } || echo "$id $revision $path"
  done
}
