# Remembers etcd's process and settings, for `is_untouched`.
note_state() { (pgrep -x etcd && cat /etc/default/etcd) >/root/state; }

is_untouched() { (pgrep -x etcd && cat /etc/default/etcd) | cmp /root/state -; }

# Runs the timer's service in a new second, since the time is the backup's name.
back_up() {
  now=$(date +%s)
  while [ "$(date +%s)" = "$now" ]; do sleep 0.1; done
  systemctl reset-failed
  systemctl start quorate-backup
}

backups() { find /var/backups/etcd -name '*_scheduled.db' | sort; }

# Gives the oldest backup a name from three days ago, and prints its path.
age_oldest_backup() {
  path=$(backups | head -n 1)
  aged=$(echo "$path" | sed "s/_[0-9]\{8\}T/_$(date -u -d '3 days ago' +%Y%m%d)T/")
  mv "$path" "$aged"
  grep -rlF " $path" /var/lib/quorate-node | xargs sed -i "s|$path|$aged|"
  echo "$aged"
}

# add_user NAME
add_user() {
  useradd --create-home --password '*' "$1"
  cp -r /root/.ssh "/home/$1"
  chown -R "$1" "/home/$1"
}

# allow_sudo NAME
allow_sudo() { echo "$1 ALL=(ALL) NOPASSWD: ALL" >"/etc/sudoers.d/$1"; }

# Exits with 0 for no change, 2 for changes, and 4 or 6 for a failure.
apply_manifest() { puppet apply --detailed-exitcodes --color=false /srv/etcd.pp; }

# Writes the values that the manifest lacks to the files that its header names.
write_secrets() (
  umask 077
  echo opensesame >/root/etcd-discovery-password
  echo 'echo opensesame >/root/got; cp -t /srv' >/etc/quorate-backup.after
)

# restore_own_snapshot MEMBERS: replaces the stopped member's data with own.db.
restore_own_snapshot() (
  # shellcheck disable=SC1091 # The file is on the machine.
  . /etc/default/etcd
  etcdctl snapshot restore own.db --data-dir restored --name "$ETCD_NAME" --initial-cluster "$1" \
    --initial-cluster-token "$ETCD_INITIAL_CLUSTER_TOKEN" --initial-advertise-peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
  rm -r /var/lib/etcd/member
  mv restored/member /var/lib/etcd
  chown -R etcd: /var/lib/etcd
)

# The flags of a cluster of one without TLS.
plain_flags() {
  url=http://$(hostname -I | cut -d ' ' -f 1)
  echo "--name $(hostname) --data-dir /srv/etcd --initial-cluster $(hostname)=$url:2380 --listen-peer-urls $url:2380" \
    "--initial-advertise-peer-urls $url:2380 --listen-client-urls $url:2379,http://127.0.0.1:2379 --advertise-client-urls $url:2379"
}

# write_unit FLAG…: store.service, which runs that cluster.
write_unit() { printf '[Service]\nType=notify\nExecStart=/usr/bin/etcd %s %s\n' "$(plain_flags)" "$*" >/etc/systemd/system/store.service; }
