set -e
aside=/var/lib/etcd-default.$(date -u +%Y%m%dT%H%M%SZ)
mkdir -m 0700 "$aside"
mv "$data/member" "$aside"
rmdir "$data" 2>/dev/null || :
echo "The data in $data is now in $aside"
