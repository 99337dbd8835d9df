[ -d "$data/member" ] || exit 0
has_no_data "$data" && exit 0
set -- "$data"/member/wal/*.wal
case $(od -An -v -tx1 -N 256 "$1" 2>/dev/null | tr -d ' \n') in
  *"${removed_hex:-none}"*) echo "$data has the data of member $removed, which was removed"; exit 1 ;;
  *"$cluster_hex"*) ;;
  *) echo "$data has the data of another cluster"; exit 1 ;;
esac
