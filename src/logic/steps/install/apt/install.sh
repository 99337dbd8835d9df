# dpkg overwrites a file that belongs to no package.
for file in /lib/systemd/system/etcd.service /usr/bin/etcd /usr/bin/etcdctl; do
  [ ! -f $file ] || dpkg-query -S "*$file" >/dev/null 2>&1 || ln -f $file "$file.$(date -u +%Y%m%dT%H%M%SZ)" || exit 1
done
again=
grep -q '^Status: install reinstreq half-installed' /var/lib/dpkg/status && again=--reinstall
patiently() {
  for _ in $(seq "$lock_timeout"); do
    { said=$("$@" 2>&1 >&4 3>&4); } 4>&1
    status=$?
    [ -z "$said" ] || printf '%s\n' "$said" >&2
    case $said in *"$lock_message"*) sleep 1 ;; *) return "$status" ;; esac
  done
  return "$status"
}
install() { patiently apt_install ${again:+"$again"}; }
install || { patiently apt-get update -q && install; } ||
  { systemctl unmask etcd; exit 1; }
