# shellcheck disable=SC2016 # the inner shell expands them
closed=$(setpriv --reuid etcd --regid etcd --init-groups sh -c '[ -x /etc/etcd ] || { echo /etc/etcd; exit; }
for f; do [ -r "$f" ] || { echo "$f"; exit; }; done' sh "$@") || exit 1
[ -z "$closed" ] || closed="$closed $(stat -c '%U:%G %a' "$closed" 2>&1)"
case $closed in
  '') ;;
  '/etc/etcd '*) echo "etcd has no access to /etc/etcd: ${closed#* }"; exit 1 ;;
  *) echo "${closed%% *} cannot be read by etcd: ${closed#* }"; exit 1 ;;
esac
mode=$(stat -c '%U:%G %a' "$key")
case $mode in *0) ;; *) echo "$key can be read by anyone: $mode"; exit 1 ;; esac
