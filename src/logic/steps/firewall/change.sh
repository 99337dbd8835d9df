# edit_firewalld add|remove PLACE: both configurations are edited, because a reload would drop other rules.
edit_firewalld() {
  verb=$1 place=$2
  set -- "--zone=${place#*:}"
  while read -r source ports; do
    case $source in *:*) family=ipv6 ;; *) family=ipv4 ;; esac
    set -- "$@" "--$verb-rich-rule=rule priority=2379 family=$family source address=$source port port=$ports protocol=tcp accept"
  done
  case $place in
    runtime:*) firewall-cmd "$@" ;;
    permanent:*) firewall-cmd --permanent "$@" ;;
    offline:*) firewall-offline-cmd "$@" ;;
  esac
}

# edit_ufw add|remove: ufw would overwrite a rule that matches the same packets. The source ports prevent that.
edit_ufw() {
  if [ "$1" = add ]; then set -- allow; else set -- delete allow; fi
  while read -r source ports; do
    # A stopped ufw saves the rule, and then fails to load it. The probe tells whether it was saved.
    ufw "$@" proto tcp from "$source" port 1024:65535 to any port "$(echo "$ports" | tr - :)" comment quorate ||
      ! ufw_is_loaded || return
  done
}

echo "$changes" | cut -d ' ' -f 1,2 | uniq | while read -r verb place; do
  echo "$changes" | awk -v verb="$verb" -v place="$place" '$1 == verb && $2 == place { print $3, $4 }' |
    if [ "$place" = ufw ]; then edit_ufw "$verb"; else edit_firewalld "$verb" "$place"; fi || exit
done || exit
# The rules have to outlast a power cut, or the members cannot reach each other afterwards.
for dir in /etc/firewalld /etc/ufw; do [ ! -d "$dir" ] || flush "$dir" || exit; done
