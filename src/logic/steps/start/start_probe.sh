read_unit
[ "$ActiveState" != failed ] || { echo 'etcd has failed'; exit 1; }
case $ActiveState in active|activating) ;; *) echo "etcd is $ActiveState"; exit 1 ;; esac
[ -e "/proc/$MainPID/environ" ] || { echo 'etcd is not running'; exit 1; }
if [ -n "$release_program" ]; then
  exe=$(readlink "/proc/$MainPID/exe")
  [ "$exe" -ef "$release_program" ] || { echo "etcd runs from ${exe:-nowhere}, should be $release_program"; exit 1; }
fi
tr '\0' '\n' <"/proc/$MainPID/environ" | compare_settings 'runs with: ' || exit 1
# shellcheck disable=SC2013 # a line can have several names
[ ! -e "$removed_keys_file" ] || for key in $(cat "$removed_keys_file"); do
  ! grep -qz "^$key=" "/proc/$MainPID/environ" || grep -q "^$key=" /etc/default/etcd ||
    { echo "etcd still runs with $key"; exit 1; }
done
start=$(started_at "$MainPID")
for ca in $ca_files; do
  [ "$(stat -c %Y "$ca")" -le "$start" ] ||
    { echo "etcd runs with an older $ca: it reads that only at its start"; exit 1; }
done
