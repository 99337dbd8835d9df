owner=$(stat -c '%U:%G %a' "$file")
case $owner in
  root:root\ * | root:etcd\ * | etcd:root\ * | etcd:etcd\ * | root:*00 | etcd:*00) ;;
  *00) mistake "the key belongs to ${owner%%:*}, not to root" "chown root:root $file" ;;
  *) mistake "others can read the key: $owner" "chown root:root $file" ;;
esac
