# pending: prints "add|remove PLACE SOURCE PORTS" for each of quorate's rules that has to change.
pending() {
  found=$(read_firewall "$own_address") || return
  printf '%s\n' "$found" | awk -v members="$members" -v clients="$clients" -v adds_only="$adds_only" '
    function want(place, sources, ports,    source, i, n) {
      n = split(sources, source, " ")
      for (i = 1; i <= n; i++) wanted[place " " source[i] " " ports] = 1
    }
    $2 == "place" { want($3, members, "2379-2380"); want($3, clients, "2379") }
    $2 == "rule" && $5 ~ /^2379(-2380)?$/ { present[$3 " " $4 " " $5] = 1 }
    END {
      for (rule in wanted) if (!(rule in present)) print "add", rule
      for (rule in present) if (!(rule in wanted) && adds_only == "") print "remove", rule
    }' | sort
}
changes=$(pending) || { echo 'the firewall cannot be read'; exit 1; }
[ -n "$changes" ] || exit 0
