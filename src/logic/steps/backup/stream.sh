# etcdctl can only write to a file. Sending that file as it grows keeps a slow network from
# holding etcd's transaction open.
: >"$file.part"
exec 3<"$file.part"
save_snapshot "$file" &
while kill -0 $! 2>/dev/null; do
  cat <&3 || exit 1
  sleep 0.05
done
wait $! || exit 1
exec 8>&-
cat <&3
