#!/bin/sh
# Makes a Debian image resemble a minimal Rocky Linux. That proves that no node script needs a tool of
# Debian's, and no more: the libraries, systemd and firewalld are still Debian's, and there is no SELinux.
cat >/usr/lib/os-release <<'END'
NAME="Rocky Linux"
ID="rocky"
ID_LIKE="rhel centos fedora"
VERSION_ID="9.6"
END
ln -sf gawk /usr/bin/awk
rm -rf /usr/bin/apt* /usr/bin/dpkg* /usr/sbin/dpkg* /usr/bin/deb* /usr/bin/mawk /usr/lib/apt /etc/apt /etc/dpkg \
  /var/lib/apt /var/lib/dpkg /var/cache/apt /etc/debian_version /srv/quorate
rm -f /usr/bin/cmp /usr/bin/diff /usr/bin/hostname /usr/bin/wget /usr/bin/which /usr/sbin/adduser /usr/sbin/addgroup

# The Red Hat family leaves /usr/local out of sudo's PATH, and Debian's profile would put it back.
sed -i 's|secure_path=.*|secure_path=/sbin:/bin:/usr/sbin:/usr/bin|' /etc/sudoers
sed -i 's|^\( *\)PATH=.*|\1:|' /etc/profile
useradd --create-home --password '*' rocky
echo 'rocky ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/rocky

# sh is bash. It records each command that it does not find, even if the script hides the error.
rm /usr/bin/dash /usr/bin/sh
cat >/usr/bin/sh <<'END'
#!/bin/bash
command_not_found_handle() {
  echo "$1" >>/var/log/not-found
  echo "sh: $1: command not found" >&2
  return 127
}
export -f command_not_found_handle
exec -a sh /bin/bash "$@"
END
# Records the paths whose SELinux labels would be restored.
cat >/usr/sbin/restorecon <<'END'
#!/bin/bash
echo "$2" >>/var/log/relabeled
END
chmod 755 /usr/bin/sh /usr/sbin/restorecon
install -m 666 /dev/null /var/log/not-found
