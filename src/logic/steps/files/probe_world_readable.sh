mode=$(stat -c %a "$file")
case $mode in *[4567]) ;; *)
  setpriv --reuid etcd --regid etcd --init-groups head -c 1 "$file" >/dev/null 2>&1 ||
    { echo "$file cannot be read by etcd: mode $mode"; exit 1; } ;;
esac
