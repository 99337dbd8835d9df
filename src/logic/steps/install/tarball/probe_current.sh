[ "$(readlink "$releases/current")" = "$version" ] || { echo "$releases/current is not $version"; exit 1; }
for p in etcd etcdutl; do
  [ -e /usr/local/bin/$p ] || [ ! -w /usr/local/bin ] || [ ! -e "$releases/current/$p" ] ||
    { echo "/usr/local/bin/$p does not exist"; exit 1; }
done
