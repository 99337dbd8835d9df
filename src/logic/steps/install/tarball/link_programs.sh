# Puts the current release's programs on the PATH. A program of your own stays.
link_programs() {
  [ -w /usr/local/bin ] || return 0
  for p in etcd etcdutl; do
    [ -e /usr/local/bin/$p ] || [ ! -e "$releases/current/$p" ] || ln -sfn "$releases/current/$p" /usr/local/bin/$p
  done
}
