# report_address DEVICE FAMILY ADDRESS/LENGTH FLAG…
report_address() {
  echo "address ${3%/*}"
  marks=
  for flag in deprecated temporary; do case " $* " in *" $flag "*) marks="$marks $flag" ;; esac; done
  echo "interface $1 $3$marks"
}

# Prints this node's addresses, and the one from which it reaches each of $peers. Sets $has_other_source.
# shellcheck disable=SC2086 # lists of words
survey_addresses() {
  # One process prints "INDEX: DEVICE inet ADDRESS/LENGTH FLAGS…" for each address, and then
  # "PEER [via [inet6] GATEWAY] dev DEVICE src SOURCE" for each peer that has a route.
  network=$({ echo 'address show scope global' && printf 'route get %s\n' $peers; } | ip -o -force -batch - 2>/dev/null)
  has_other_source=
  while read -r to line; do
    case "$to $line" in
      *' dev '*' src '*)
        [ "$to" != local ] || to=${line%% *}
        source=${line#* src } && source=${source%% *}
        echo "source $to $source"
        [ "$source" = "$own_address" ] || has_other_source=yes ;;
      *' dev '*) ;;
      *' inet '* | *' inet6 '*) report_address $line ;;
    esac
  done <<LINES
$network
LINES
}
