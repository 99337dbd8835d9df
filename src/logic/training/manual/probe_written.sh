probe >/dev/null && exit 0
. /etc/profile.d/etcdctl.sh
[ -z "$(etcdctl get "/$key" --keys-only 2>/dev/null)" ] || mistake "you wrote /$key, with a slash in front"
probe
