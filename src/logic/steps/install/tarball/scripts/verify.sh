sum=$(sha256sum <"$file")
[ "${sum%% *}" = "$wanted" ] ||
  refuse "wrong checksum: ${file##*/} has ${sum%% *}, should be $wanted"
rm -rf "$new/etcd"
install -d -m 0755 "$new/etcd"
said=$(tar -xzf "$file" -C "$new/etcd" --strip-components=1 --no-same-owner 2>&1) ||
  refuse "cannot unpack ${file##*/}: $said"
said=$("$new/etcd/etcd" --version 2>&1 | head -n 1)
[ "$said" = "etcd Version: $version" ] ||
  refuse "${file##*/} is not etcd $version for $(uname -m): ${said##*etcd: }"
