# Functions for the table of machines, on a machine.

# The last byte of this machine's address.
host_byte() { hostname -I | cut -d ' ' -f 1 | cut -d . -f 4; }

# add_user NAME RULE: a user with root's SSH key, the password "secret", and that rule in sudoers.
add_user() {
  useradd -m -s /bin/sh "$1"
  echo "$1:secret" | chpasswd
  cp -r /root/.ssh "/home/$1" && chown -R "$1" "/home/$1"
  echo "$1 ALL=(ALL) $2" >"/etc/sudoers.d/$1"
}
