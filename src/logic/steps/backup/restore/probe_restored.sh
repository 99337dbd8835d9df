[ -e "$staged" ] || { echo 'the snapshot is not restored yet'; exit 1; }
od -An -v -tx1 -N 256 "$staged"/member/wal/*.wal 2>/dev/null | tr -d ' \n' | grep -q "$ids_hex" && exit 0
# The snapshot file is the last one that a restore writes.
set -- "$staged"/member/snap/*.snap
if [ -e "$1" ]; then
  echo 'restored with another name, token or member list'
  echo '[mistake]'
else
  echo 'the restore has not finished'
fi
echo "[command] rm -r $staged"
exit 1
