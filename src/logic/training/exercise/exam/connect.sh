set -e
install -d -m 0700 /root/.ssh
printf '%s\n' "$host_keys" >"$exam/known_hosts"
printf '%s\n' "$config" >/etc/ssh/ssh_config.d/quorate-exam.conf
[ -z "$(tail -c 1 /root/.ssh/authorized_keys 2>/dev/null)" ] || echo >>/root/.ssh/authorized_keys
printf '%s\n' "$user_keys" >>/root/.ssh/authorized_keys
