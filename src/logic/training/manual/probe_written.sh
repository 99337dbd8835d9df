probe >/dev/null && exit 0
. /etc/profile.d/etcdctl.sh
[ -z "$(etcdctl get "/$key" --keys-only 2>/dev/null)" ] || mistake "you wrote /$key, with a slash in front"
echo '[note] A member list counts only in this shell: quorate cannot see a list in another terminal.'
probe
