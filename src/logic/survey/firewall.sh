# read_firewall ADDRESS: describes firewalld and ufw, if they are on, start at boot, or have rules of quorate's.
# These have the priority 2379 in firewalld, and a comment in ufw. Call it in a subshell. Each line starts with "firewall":
#   tool NAME, stopped, ipv4-only
#   place PLACE                                   traffic to ADDRESS needs its rules there
#   other PLACE ADDRESS                           the same, for another address of this machine
#   zone PLACE accepts|filters|blocks [SOURCE]    a zone with its target, and one of its sources
#   rule PLACE SOURCE PORTS                       one of quorate's rules
#   filter PLACE ORDER allow|deny SOURCE PORTS    a rule that can decide before one of quorate's
read_firewall() {
  { command -v firewall-cmd || command -v ufw; } >/dev/null || return 0
  device=$(ip -o address show to "$1" 2>/dev/null | awk '{ print $2; exit }')
  ! command -v firewall-cmd >/dev/null || read_firewalld || return
  ! command -v ufw >/dev/null || read_ufw "$1"
}

read_ufw() {
  set -- "$1" /etc/ufw/user.rules
  # ufw then neither loads nor edits its rules for IPv6.
  grep -qsiE '^IPV6="?no' /etc/default/ufw || set -- "$@" /etc/ufw/user6.rules
  # The fields from the fourth on: action, protocol, port, address, source port, source. The comment is "quorate".
  listed=$(shift; cat "$@" 2>/dev/null) || :
  listed=$(echo "$listed" | awk -v address="$1" -v device="$device" '$2 == "tuple" {
    gsub(":", "-", $6)
    if ($NF == "comment=71756f72617465") print "firewall rule ufw", $9, $6
    way = $NF ~ /^comment=/ ? $(NF - 1) : $NF
    if (way !~ /^in/ || $5 !~ /^(tcp|any)$/ || $8 !~ /^(any|1:65535|1024:65535)$/) next
    is_for_etcd = (way == "in" || way == "in_" device) && ($7 == address || $7 ~ /\/0$/)
    if ($4 ~ /^(allow|limit)/) print "firewall filter ufw", NR, "allow", $9, $6
    if ($4 ~ /^(deny|reject)/ && is_for_etcd) print "firewall filter ufw", NR, "deny", $9, $6
  }')
  case $listed in *'firewall rule '*) ;; *) grep -qsiE '^ENABLED="?yes' /etc/ufw/ufw.conf || return 0 ;; esac
  printf 'firewall tool ufw\nfirewall place ufw\n%s\n' "$listed"
  [ $# = 3 ] || echo 'firewall ipv4-only'
  ufw_is_loaded || echo 'firewall stopped'
}

# `ufw status` asks the same, but starts Python. Stopping the service leaves ENABLED=yes.
ufw_is_loaded() { iptables -n -L ufw-user-input >/dev/null 2>&1; }

# Each call of firewall-cmd takes 0.3 s of CPU time, so this reads D-Bus and the zones' files instead.
read_firewalld() {
  saved=$(grep -ls '<rule .*priority="2379"' /etc/firewalld/zones/*.xml | while read -r file; do
    awk -F '"' -v zone="$(basename "$file" .xml)" '
      /<rule / { is_ours = /priority="2379"/ }
      /<source / { source = $2 }
      /<port / { ports = $2 ~ /^[0-9]/ ? $2 : $4 }
      /<accept/ && is_ours { print zone, source, ports }
      /<\/rule>/ { is_ours = 0 }' "$file"
  done)
  if systemctl is-active -q firewalld; then
    kinds='runtime permanent'
    bindings=$(running_zones) || return
    bindings="$bindings
$(saved_zones | grep ' target ')"
  elif [ -n "$saved" ] || systemctl is-enabled -q firewalld 2>/dev/null; then
    kinds=offline
    bindings="$(saved_zones)
$(echo "$saved" | awk 'NF { print $1, "saved" }')"
    echo 'firewall stopped'
  else
    return 0
  fi
  zones=$({ echo "$bindings"; ip -o address show scope global 2>/dev/null | awk '{ print $2, "address", $4 }'; } | choose_zones)
  printf 'firewall tool firewalld\n%s\n' "$zones"
  echo "$saved" | awk -v kind="${kinds#* }" 'NF { print "firewall rule " kind ":" $0 }'
  for zone in $({ echo "$zones" | awk '{ sub(/^[a-z]*:/, "", $3); print $3 }'; echo "$saved" | cut -d ' ' -f 1; } | sort -u); do
    if [ "$kinds" = offline ]; then
      rich=$(firewall-offline-cmd "--zone=$zone" --list-rich-rules)
    else
      rich=$(ask_firewalld getRichRules s "$zone")
    fi || return
    printf '%s\n' "$rich" | read_rich_rules "${kinds% *}:$zone"
  done
}

# Prints "ZONE interfaces|sources NAME". busctl prints each list after its length: 1 "work" 1 "interfaces" 2 "eth0" "eth1".
running_zones() {
  active=$(ask_firewalld getActiveZones) || return
  echo "$active" | tr -d '"' | awk '{ for (i = 3; i <= NF;) {
    zone = $(i++)
    for (lists = $(i++); lists > 0; lists--) {
      kind = $(i++)
      for (items = $(i++); items > 0; items--) print zone, kind, $(i++)
    }
  } }'
}

# Prints the same from the files, and "ZONE target TARGET". A file in /etc replaces the package's.
saved_zones() {
  find /usr/lib/firewalld/zones /etc/firewalld/zones -name '*.xml' -exec awk -F '"' '
    FNR == 1 { zone = FILENAME; sub(/.*\//, "", zone); sub(/\.xml$/, "", zone); lines[zone] = "" }
    /<zone / && match($0, /target="[^"]*/) { lines[zone] = zone " target " substr($0, RSTART + 8, RLENGTH - 8) "\n" }
    /<rule[ >]/ { in_rule = 1 }
    /<\/rule>/ { in_rule = 0 }
    /<source / && !in_rule { lines[zone] = lines[zone] zone " sources " $2 "\n" }
    /<interface / { lines[zone] = lines[zone] zone " interfaces " $2 "\n" }
    END { for (zone in lines) printf "%s", lines[zone] }' {} + 2>/dev/null
}

# A packet goes to the zone of its source, or else to that of its network device. "eth+" names several devices.
choose_zones() {
  default_zone=$(sed -n 's/^DefaultZone=//p' /etc/firewalld/firewalld.conf)
  awk -v device="$device" -v default_zone="${default_zone:-public}" -v kinds="$kinds" '
    function say(word, zone, rest,    kind, i, n) {
      n = split(kinds, kind, " ")
      for (i = 1; i <= n; i++) print "firewall " word " " kind[i] ":" zone rest
    }
    function zone_of(name,    n) {
      if (name in bound) return bound[name]
      for (n = length(name); n >= 0; n--) if ((substr(name, 1, n) "+") in bound) return bound[substr(name, 1, n) "+"]
      # NetworkManager names the zone only to a running firewalld, so the rules stay in their zone.
      for (n in saved) if (name == device && !(n in has_sources)) return n
      return default_zone
    }
    function policy(zone) { return target[zone] == "ACCEPT" ? "accepts" : target[zone] ~ /DROP|REJECT/ ? "blocks" : "filters" }
    $2 == "target" { target[$1] = $3 }
    $2 == "interfaces" { bound[$3] = $1 }
    $2 == "sources" { has_sources[$1] = 1; zone_at[NR] = $1; source_at[NR] = $3 }
    $2 == "saved" { saved[$1] = 1 }
    $2 == "address" { sub(/\/.*/, "", $3); device_of[$3] = $1 }
    END {
      own = zone_of(device)
      if (policy(own) == "accepts") say("zone", own, " accepts"); else say("place", own, "")
      for (at in zone_at) say("zone", zone_at[at], " " policy(zone_at[at]) " " source_at[at])
      for (at in device_of) {
        other = zone_of(device_of[at])
        if (other != own && policy(other) != "accepts") say("other", other, " " at)
      }
    }'
}

# read_rich_rules PLACE: skips the rules that depend on more than the source address and the port.
read_rich_rules() {
  tr -d '\134"' | awk -v place="$1" '
    function finish() {
      if (action == "" || is_other || priority > 2379) return
      if (priority < 2379 || action == "deny") print "firewall filter", place, priority, action, source, ports
      else if (place ~ /^runtime:/) print "firewall rule", place, source, ports
    }
    { for (i = 1; i <= NF; i++) {
      value = substr($i, index($i, "=") + 1)
      if ($i == "rule") { finish(); priority = is_other = 0; source = ports = "any"; action = "" }
      else if ($i ~ /^priority=/) priority = value + 0
      else if ($i ~ /^family=/) source = value == "ipv4" ? "0.0.0.0/0" : "::/0"
      else if ($i ~ /^address=/) source = value
      else if ($i ~ /^port=/) ports = value
      else if ($i ~ /^name=etcd-(client|server)$/) ports = value == "etcd-client" ? 2379 : 2380
      else if ($i ~ /^(accept|reject|drop)$/) action = $i == "accept" ? "allow" : "deny"
      else if ($i ~ /^(NOT|destination|protocol|source-port|icmp-type|(ipset|mac|name)=.*|protocol=(udp|sctp|dccp))$/) is_other = 1
    } }
    END { finish() }'
}

ask_firewalld() { busctl call org.fedoraproject.FirewallD1 /org/fedoraproject/FirewallD1 org.fedoraproject.FirewallD1.zone "$@"; }
