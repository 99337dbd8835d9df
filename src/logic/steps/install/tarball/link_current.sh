set -e
ln -sfn "$version" "$releases/.current"
put_in_place "$releases/.current" "$releases/current"
# A program of your own stays.
for p in etcd etcdutl; do
  [ -e /usr/local/bin/$p ] || [ ! -e "$releases/current/$p" ] || ln -sfn "$releases/current/$p" /usr/local/bin/$p
done
