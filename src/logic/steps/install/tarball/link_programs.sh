# Puts the current release's programs on the PATH. A program of your own stays.
link_programs() {
  for p in etcd etcdutl; do
    [ -e /usr/local/bin/$p ] || [ ! -e "$releases/current/$p" ] || ln -sfn "$releases/current/$p" /usr/local/bin/$p
  done
}
