# read_firewall ADDRESS: prints "firewall tool NAME" if firewalld or ufw is active or has rules of quorate's,
# "firewall place PLACE" for each place where traffic to ADDRESS needs a rule, and "firewall rule PLACE SOURCE
# PORTS" for each of quorate's rules. These have the priority 2379 in firewalld, and a comment in ufw.
read_firewall() (
  ! command -v firewall-cmd >/dev/null || read_firewalld "$1" || exit
  command -v ufw >/dev/null || exit 0
  # The comment is "quorate", in hexadecimal.
  rules=$(cat /etc/ufw/user.rules /etc/ufw/user6.rules 2>/dev/null |
    awk '$2 == "tuple" && $NF == "comment=71756f72617465" { sub(":", "-", $6); print "firewall rule ufw", $9, $6 }')
  [ -n "$rules" ] || grep -qsiE '^ENABLED="?yes' /etc/ufw/ufw.conf || exit 0
  printf 'firewall tool ufw\nfirewall place ufw\n%s\n' "$rules"
)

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
  if ! systemctl is-active -q firewalld; then
    # A stopped firewalld does not know the network devices, so its rules stay in their zones.
    echo "$saved" | awk 'NF { print "firewall tool firewalld\nfirewall place offline:" $1 "\nfirewall rule offline:" $0 }'
    return
  fi
  zones=$(zones_for "$1") || return
  echo 'firewall tool firewalld'
  for zone in $zones; do printf 'firewall place %s\n' "runtime:$zone" "permanent:$zone"; done
  echo "$saved" | awk 'NF { print "firewall rule permanent:" $0 }'
  for zone in $(printf '%s\n' "$zones" "$saved" | cut -d ' ' -f 1 | sort -u); do
    running=$(ask_firewalld getRichRules s "$zone") || return
    printf '%s\n' "$running" | tr -d '\134"' | grep -o 'priority=2379 [^ ]* source address=[^ ]* port port=[^ ]* protocol=tcp accept' |
      awk -F '[ =]' -v zone="$zone" '{ print "firewall rule runtime:" zone, $7, $10 }'
  done
}

# zones_for ADDRESS: a packet goes to the zone of its source, or else to that of its network device.
zones_for() {
  active=$(ask_firewalld getActiveZones) || return
  device=$(ip -o address show to "$1" 2>/dev/null | awk '{ print $2; exit }')
  default_zone=$(sed -n 's/^DefaultZone=//p' /etc/firewalld/firewalld.conf)
  # busctl prints each list after its length: 1 "work" 1 "interfaces" 2 "eth0" "eth1".
  echo "$active" | tr -d '"' | awk -v device="$device" -v own="${default_zone:-public}" '
    { for (i = 3; i <= NF;) {
      zone = $(i++)
      for (lists = $(i++); lists > 0; lists--) {
        kind = $(i++)
        for (items = $(i++); items > 0; items--) {
          if (kind == "sources" && zone != "drop" && zone != "block") print zone
          if (kind == "interfaces" && $i == device) own = zone
          i++
        }
      }
    } }
    END { print own }' | sort -u
}

ask_firewalld() { busctl call org.fedoraproject.FirewallD1 /org/fedoraproject/FirewallD1 org.fedoraproject.FirewallD1.zone "$@"; }
