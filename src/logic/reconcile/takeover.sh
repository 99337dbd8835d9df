owner=$(stat -L -c %u:%g "$data") data_mode=$(stat -L -c %a "$data") tls_mode=$(stat -c %a /etc/etcd)
# shellcheck disable=SC2086 # a list of files
log_owners=$([ -z "$log_files" ] || stat -c '%u %n' $log_files 2>/dev/null)
was_enabled=$(systemctl is-enabled "$old_unit" 2>/dev/null)
export SYSTEMCTL_SKIP_SYSV=1

# Gives the member to the user etcd and to etcd.service.
adopt() {
  chmod a+x /etc/etcd && chown etcd:etcd "$data" && chown -R etcd:etcd "$data/member" || return 1
  key=/etc/etcd/client-key.pem
  [ ! -e $key ] || { chgrp etcd $key && chmod 0640 $key; }
  systemctl disable -q "$old_unit" && systemctl enable -q etcd
}

disown_member() {
  chmod "$tls_mode" /etc/etcd
  chmod "$data_mode" "$data"
  chown "$owner" "$data"
  chown -R "$owner" "$data/member"
  echo "$log_owners" | while read -r user file; do [ -z "$file" ] || chown -h "$user" "$file"; done
  systemctl disable -q etcd
  [ "$was_enabled" != enabled ] || systemctl enable -q "$old_unit"
}
