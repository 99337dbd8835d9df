# What an exam moves aside, apart from the data: the lab's files first, and the student's at its end.
files='/etc/etcd /etc/default/etcd /etc/profile.d/etcdctl.sh /opt/etcd
/usr/local/bin/etcd /usr/local/bin/etcdctl /usr/local/bin/etcdutl
/etc/systemd/system/etcd.service /etc/systemd/system/etcd.service.d
/root/ca.pem /root/kubernetes.pem /root/kubernetes-key.pem /root/etcd.default'
export DEBIAN_FRONTEND=noninteractive

exists() { [ -e "$1" ] || [ -L "$1" ]; }

# each_file COMMAND: the data directory itself stays, because it can be a mount point.
each_file() {
  for file in $files "$data"/*; do
    [ "$file" = "$data/lost+found" ] || ! exists "$file" || "$1" "$file" || return 1
  done
}

etcd_packages() {
  dpkg-query -W -f '${Package} ${db:Status-Status}\n' etcd etcd-server etcd-client 2>/dev/null |
    sed -n 's/ installed$//p'
}

apt_get() { apt-get -y -q -o DPkg::Lock::Timeout=60 "$@" >&2; }

# Debian 11 masks the unit of a removed package. It notes that, and the next install then lifts any mask.
unmask() { rm -f /etc/systemd/system/etcd.service /var/lib/systemd/deb-systemd-helper-masked/etcd.service; }

remove_packages() {
  for package in $(etcd_packages); do apt_get remove "$package" || return 1; done
  unmask
}

# install_packages [FLAG…]: those that the lab's member had.
install_packages() {
  while read -r package; do set -- "$@" "$package"; done <"$exam/packages"
  [ ! -s "$exam/packages" ] || apt_get install "$@" || { apt_get update && apt_get install "$@"; }
}
