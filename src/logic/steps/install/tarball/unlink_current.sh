for p in etcd etcdutl; do
  [ ! -w /usr/local/bin ] || [ "$(readlink /usr/local/bin/$p)" != "$releases/current/$p" ] || rm /usr/local/bin/$p
done
rm -f "$releases/current"
