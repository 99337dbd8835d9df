# Sets up a mount namespace with the tests' users, and becomes sshd. Starts in the unpacked package.
# $1 is the server's folder, which has the users' password, and $2 is erin's HOTP secret.
set -eu
umask 022
folder=$1 password=$(cat "$1/password") hotp_secret=$2
rm "$folder/password"

for hidden in /run /home /root /var/log /var/lib/sudo; do
  mount -t tmpfs -o mode=755 tmpfs "$hidden"
done
mkdir /run/upper /run/work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/upper,workdir=/run/work /etc
rm -f /etc/hosts.deny /etc/nologin /etc/ssh/sshrc
# Where apt keeps no cache, as in containers, each survey would spend a second on this computer's package lists.
if [ -d /var/lib/apt/lists ]; then mount -t tmpfs -o mode=755 tmpfs /var/lib/apt/lists; fi

# sshd starts its programs by absolute paths, and the mounts above may hide the package.
mkdir /run/openssh
cp usr/sbin/sshd usr/lib/openssh/* /run/openssh
cp --remove-destination etc/ssh/moduli /etc/ssh
cd /

# The user and the folder `sshd` are for privilege separation. This computer's own users are left
# out, because one of them may be an alice too.
mkdir /run/sshd
printf '%s\n' root:x:0:0::/root:/bin/bash sshd:x:6999:65534::/run/sshd:/bin/false >/etc/passwd
printf '%s\n' root:x:0: tty:x:5: >/etc/group
echo 'root:*:::::::' >/etc/shadow
id=7000
for user in alice:/bin/bash bob:/bin/bash carol:/usr/bin/fish dave:/bin/sh erin:/bin/bash; do
  name=${user%%:*}
  echo "$name:x:$id:$id::/home/$name:${user#*:}" >>/etc/passwd
  echo "$name:x:$id:" >>/etc/group
  echo "$name:*:::::::" >>/etc/shadow
  install -d -o "$id" -g "$id" "/home/$name"
  id=$((id + 1))
done
printf '%s\n' "alice:$password" "erin:$password" | chpasswd --crypt-method SHA512
echo 'echo a chatty login; echo on both >&2' >/home/bob/.bashrc

# This computer's PAM rules may set a locale, ask for a fingerprint, or lock an account.
rm -f /etc/pam.d/sshd /etc/pam.d/sudo /etc/pam.d/sudo-i
tee /etc/pam.d/sudo /etc/pam.d/sudo-i >/etc/pam.d/sshd <<'END'
auth requisite pam_unix.so nodelay
auth required pam_permit.so
account required pam_unix.so
session required pam_unix.so
END
# One line for each authentication that starts, because pam_faillock counts an abandoned one too.
install -m 666 /dev/null "$folder/pam.log"
sed -i "1i auth optional pam_exec.so log=$folder/pam.log /bin/true" /etc/pam.d/sshd /etc/pam.d/sudo
echo "HOTP erin - $hotp_secret" >/etc/oath
cat >>/etc/pam.d/sshd <<'END'
auth [success=ignore default=1] pam_succeed_if.so quiet user = erin
auth required pam_oath.so usersfile=/etc/oath
END

cat >/etc/sudoers <<END
Defaults secure_path="/usr/sbin:/usr/bin:/sbin:/bin"
root ALL=(ALL:ALL) ALL
alice ALL=(ALL:ALL) ALL
bob ALL=(ALL:ALL) NOPASSWD: ALL
carol ALL=(ALL:ALL) NOPASSWD: ALL
erin ALL=(ALL:ALL) NOPASSWD: ALL
@include $folder/sudoers
END

# Whatever the test's umask, sshd reads the keys as the user, and sudo refuses a writable file.
chmod 755 "$folder"
chmod 644 "$folder/authorized" "$folder/sudoers"

set -- -D -e -f "$folder/sshd_config"
# OpenSSH 9.8 added this program, and began to turn away an address after failed logins.
if [ -e /run/openssh/sshd-session ]; then
  set -- "$@" -o SshdSessionPath=/run/openssh/sshd-session -o PerSourcePenalties=no
fi
if [ -e /run/openssh/sshd-auth ]; then
  set -- "$@" -o SshdAuthPath=/run/openssh/sshd-auth
fi
exec setpriv --pdeathsig KILL /run/openssh/sshd "$@"
