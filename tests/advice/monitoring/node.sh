# `admin` has sudo, `ops` has it with a password, and `watcher` has none.
add_users() {
  useradd --create-home --groups sudo ops
  echo ops:secret | chpasswd
  useradd --create-home watcher
  useradd --create-home admin
  echo 'admin ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/admin
  for user in admin ops watcher; do cp -r /root/.ssh "/home/$user" && chown -R "$user" "/home/$user/.ssh"; done
}

enable_ufw() { ufw allow 22/tcp && ufw --force enable; }

# delete_rule SOURCE
delete_rule() { ufw --force delete "$(ufw status numbered | grep -F " $1 " | sed 's/^\[ *\([0-9]*\).*/\1/')"; }

enable_other_unit() {
  printf '%s\n' '[Service]' ExecStart=/bin/true '[Install]' WantedBy=multi-user.target >/etc/systemd/system/other.service
  systemctl enable other
}

# upgrade_other_package VERSION: it has a unit beside etcd's, and replaces the shell that runs before etcd.
upgrade_other_package() {
  mkdir -p other/DEBIAN other/lib/systemd/system other/bin
  printf '%s\n' 'Package: other' "Version: $1" 'Architecture: all' 'Replaces: dash' 'Maintainer: none' \
    'Description: another package' >other/DEBIAN/control
  printf '%s\n' '#!/bin/sh' 'systemctl daemon-reload' >other/DEBIAN/postinst
  chmod +x other/DEBIAN/postinst
  printf '%s\n' '[Service]' "ExecStart=/bin/sleep $1" >other/lib/systemd/system/another.service
  cp /bin/dash other/bin/
  dpkg-deb --build other other.deb
  apt-get install --yes ./other.deb
}

# restore_own_snapshot MEMBERS: replaces the stopped member's data with own.db.
restore_own_snapshot() (
  # shellcheck disable=SC1091 # The file is on the machine.
  . /etc/default/etcd
  etcdctl snapshot restore own.db --data-dir restored --name "$ETCD_NAME" --initial-cluster "$1" \
    --initial-cluster-token "$ETCD_INITIAL_CLUSTER_TOKEN" --initial-advertise-peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
  rm -r /var/lib/etcd/member
  mv restored/member /var/lib/etcd && rmdir restored
  chown -R etcd: /var/lib/etcd
)
