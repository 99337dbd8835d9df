#!/bin/sh
# For sshd, sudo, mounts and the umask: the strictest value of CIS level 2, DISA's STIG, ANSSI BP-028 (high)
# and Lynis. Only the tests' own login as root stays. A container cannot set the kernel's parameters.
set -e
echo 'Authorized use only. All activity is logged.' >/etc/issue.net
cat >/etc/ssh/sshd_config.d/00-hardened.conf <<'END'
AllowUsers operator1 root
Banner /etc/issue.net
Ciphers aes256-gcm@openssh.com,aes128-gcm@openssh.com,aes256-ctr,aes128-ctr
ClientAliveCountMax 1
ClientAliveInterval 300
Compression no
DisableForwarding yes
KexAlgorithms ecdh-sha2-nistp521,ecdh-sha2-nistp384,ecdh-sha2-nistp256,diffie-hellman-group-exchange-sha256
LoginGraceTime 60
LogLevel VERBOSE
MACs hmac-sha2-512-etm@openssh.com,hmac-sha2-256-etm@openssh.com
MaxAuthTries 3
MaxSessions 2
MaxStartups 10:30:60
PermitUserEnvironment no
TCPKeepAlive no
END
systemctl restart ssh

# The second line has the two exemptions that quorate asks for.
cat >/etc/sudoers.d/hardened <<'END'
Defaults env_reset, ignore_dot, use_pty, umask=0077, timestamp_timeout=0, logfile=/var/log/sudo.log, noexec, requiretty
Defaults:operator1 !noexec, !requiretty
END
chgrp operator1 /usr/bin/sudo
chmod 4110 /usr/bin/sudo

echo 'UMASK 077' >>/etc/login.defs
echo 'session optional pam_umask.so umask=077' | tee -a /etc/pam.d/common-session*
# shellcheck disable=SC2016 # the login shell expands it
echo 'umask 077; [ -n "${TMOUT:-}" ] || readonly TMOUT=600; export TMOUT' | tee -a /etc/profile /etc/bash.bashrc
printf '%s\n' '* hard maxlogins 10' '* hard core 0' >/etc/security/limits.d/hardened.conf

for dir in /var /var/log /var/tmp /home /tmp /dev/shm; do mount -o bind,nodev,nosuid,noexec $dir $dir; done
for dir in /opt /srv; do mount -o bind,nodev,nosuid $dir $dir; done
mount -o remount,hidepid=2 /proc
