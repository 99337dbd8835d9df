# Once begun, this finishes even if quorate is killed.
trap '' HUP PIPE
set -e
[ -d "$staged/$token" ] || { echo 'the restored data is gone'; exit 1; }
record_restore
read_unit
if [ "$ActiveState" != inactive ]; then
  systemctl stop --no-block etcd
  await_exit
  systemctl stop etcd
fi
aside=
if [ -e "$data/member" ]; then move_data_aside; fi
mv -T "$staged/member" "$data/member"
rm -r "$staged"
fsync "$data/"
[ -z "$aside" ] || echo "The previous data is in $aside" || :
