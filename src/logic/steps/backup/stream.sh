# etcdctl can only write to a file. Sending that file as it grows keeps a slow network from
# holding etcd's transaction open.
: >"$file.part"
exec 3<"$file.part"
save_snapshot "$file" &
saver=$!
# From here on, only etcdctl has the database lock, so the lock does not wait for the network.
exec 8>&-
while kill -0 "$saver" 2>/dev/null; do send; done
wait "$saver" || exit 1
send
