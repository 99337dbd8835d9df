command -v apt-get >/dev/null || { echo 'the exam needs machines with apt' >&2; exit 1; }
if [ -n "$is_students" ] && [ ! -e "$exam/saved" ]; then
  install_openssl
  etcd_packages >"$exam/packages"
  # Nothing is removed that could not be installed again.
  install_packages --reinstall --download-only || exit 1
fi
for unit in quorate-backup.timer etcd.service; do
  ! systemctl -q is-enabled "$unit" 2>/dev/null || echo "$unit" >>"$exam/units"
  SYSTEMCTL_SKIP_SYSV=1 systemctl -q disable "$unit" 2>/dev/null
  systemctl stop "$unit" 2>/dev/null
done
[ -n "$is_students" ] || exit 0

# The originals go only after the copy is complete and on disk.
save() { mkdir -p "$exam/lab${1%/*}" && cp -a "$1" "$exam/lab$1"; }
discard() { rm -rf "$1"; }
if [ ! -e "$exam/saved" ]; then
  rm -rf "$exam/lab"
  mkdir "$exam/lab" && each_file save && id -u etcd >"$exam/uid" && id -g etcd >"$exam/gid" &&
    sync -f "$exam" && : >"$exam/saved" || exit 1
fi
if [ ! -e "$exam/begun" ]; then
  each_file discard && remove_packages && forget_unit && systemctl daemon-reload && : >"$exam/begun" || exit 1
fi
[ -e "$exam/id" ] || ssh-keygen -q -t ed25519 -N '' -f "$exam/id" || exit 1
awk '{ print "user-key", $1, $2 }' "$exam/id.pub"
awk '{ print "host-key", $1, $2 }' /etc/ssh/ssh_host_*_key.pub
