[ -e "$staged" ] || { echo 'the snapshot is not restored yet'; exit 1; }
od -An -v -tx1 -N 256 "$staged"/member/wal/*.wal 2>/dev/null | tr -d ' \n' | grep -q "$ids_hex" && exit 0
echo 'unfinished, or with other IDs than planned'
echo "To try again: rm -r $staged"
exit 1
