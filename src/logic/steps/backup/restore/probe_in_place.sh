# The user may copy the restored data instead of moving it, and the next task deletes the original.
[ ! -d "$staged/member" ] || find "$staged/member" -type f -printf '%s %P\n' | while read -r size file; do
  [ "$(stat -c %s "$data/member/$file" 2>/dev/null || echo -1)" -ge "$size" ] || exit 1
done || { echo 'the copy is not complete'; echo "[command] cp -a $staged/member $data/"; exit 1; }
[ -z "$(find "$data/member" ! -user etcd -print -quit)" ] ||
  { echo 'it belongs to root'; echo "[command] chown -R etcd:etcd $data/member"; exit 1; }
