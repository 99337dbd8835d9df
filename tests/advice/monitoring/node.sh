# `ops` has sudo with a password, and `watcher` has none.
add_users() {
  useradd --create-home --groups sudo ops
  echo ops:secret | chpasswd
  useradd --create-home watcher
  for user in ops watcher; do cp -r /root/.ssh "/home/$user" && chown -R "$user" "/home/$user/.ssh"; done
}

enable_ufw() { ufw allow 22/tcp && ufw --force enable; }
