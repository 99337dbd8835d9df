rm -rf "$new"
install -d -m 0700 "$new"
install -d -m 0755 "$new/etcd"
said=$(install "$file" "$new/etcd/etcd" 2>&1) || refuse "cannot copy $file: $said"
for tool in etcdctl etcdutl; do
  [ ! -x "${file%/*}/$tool" ] || said=$(install "${file%/*}/$tool" "$new/etcd" 2>&1) || refuse "cannot copy $tool: $said"
done
said=$("$new/etcd/etcd" --version 2>&1 | head -n 1)
[ "$said" = "etcd Version: $version" ] || refuse "$file is no longer the running etcd $version: $said"
wanted=$(sha256sum <"$file" | cut -c 1-64)
