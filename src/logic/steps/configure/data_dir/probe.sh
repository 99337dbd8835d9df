[ -d "$data" ] || { echo "$data does not exist"; exit 1; }
owner=$(stat -L -c '%U %a' "$data")
[ "$owner" = 'etcd 700' ] || { echo "$data is $owner, should be etcd 700"; exit 1; }
[ "$data" = /var/lib/etcd ] || setpriv --reuid etcd --regid etcd --init-groups test -d "$data/." ||
  { echo "the user etcd cannot enter a folder above $data"; exit 1; }
[ -e "$data/member" ] || exit 0
file=$(find "$data/member/" ! -user etcd -print -quit 2>/dev/null)
[ -z "$file" ] || { echo "$file belongs to $(stat -c %U "$file"), should be etcd's"; exit 1; }
