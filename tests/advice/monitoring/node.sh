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
