set -e
echo "$wanted  ${file##*/}" >"$new/etcd/$marker"
sync "$new"/etcd/etcd*
dir=$releases/$version
[ ! -e "$dir" ] || mv -nT "$dir" "$dir.$(date -u +%Y%m%dT%H%M%SZ)"
mv -T "$new/etcd" "$dir"
relabel "$dir"
rm -r "$new"
