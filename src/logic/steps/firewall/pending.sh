# pending: prints "add|remove PLACE SOURCE PORTS" for each of quorate's rules that has to change.
# $rules must be there, and $kept may stay. The place "any" is for a firewall that was not surveyed.
pending() {
  found=$(read_firewall "$own_address") || return
  printf '%s\n' "$found" | awk -v rules="$rules" -v kept="$kept" -v adds_only="$adds_only" '
    $2 == "place" || $2 == "zone" && $4 == "filters" { places[$3] = 1 }
    $2 == "ipv4-only" { is_ipv4_only = 1 }
    $2 == "rule" && $5 ~ /^(2379-2380|[0-9]+)$/ && $5 != 2380 { present[$3 " " $4 " " $5] = 1 }
    END {
      for (n = split(rules, list, ", "); n > 0; n--) {
        rule = list[n]
        if (!sub(/^any /, "", rule)) wanted[rule] = 1
        else for (place in places) if (!(is_ipv4_only && place == "ufw" && rule ~ /:/)) wanted[place " " rule] = 1
      }
      for (n = split(kept, list, ", "); n > 0; n--) stays[list[n]] = 1
      for (rule in wanted) if (!(rule in present)) print "add", rule
      for (rule in present) if (!(rule in wanted) && !(rule in stays) && adds_only == "") print "remove", rule
    }' | sort
}
changes=$(pending) || { echo 'the firewall cannot be read'; exit 1; }
[ -n "$changes" ] || exit 0
