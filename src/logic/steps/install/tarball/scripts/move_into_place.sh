set -e
echo "$wanted  ${file##*/}" >"$new/etcd/$marker"
dir=$releases/$version
[ ! -e "$dir" ] || mv -nT "$dir" "$dir.$(date -u +%Y%m%dT%H%M%SZ)"
put_in_place "$new/etcd" "$dir"
relabel "$dir"
rm -r "$new"
