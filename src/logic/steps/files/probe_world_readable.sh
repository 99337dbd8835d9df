mode=$(stat -c %a "$file")
case $mode in *[4567]) ;; *)
  runuser -u etcd -- test -r "$file" 2>/dev/null || { echo "$file cannot be read by etcd: mode $mode"; exit 1; } ;;
esac
