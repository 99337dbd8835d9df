owner=$(stat -L -c %u:%g "$old_data") data_mode=$(stat -L -c %a "$old_data") tls_mode=$(stat -c %a /etc/etcd)
# shellcheck disable=SC2086 # a list of files
log_owners=$([ -z "$log_files" ] || stat -c '%u %n' $log_files 2>/dev/null)
was_enabled=$(systemctl is-enabled "$old_unit" 2>/dev/null)
export SYSTEMCTL_SKIP_SYSV=1

# Before the stopped member's data moves: the old unit must not start without it, not even after a power cut.
# A log in a wal-dir is copied, and its original stays there under a dated name.
release_member() {
  [ -n "$wal_dir" ] || [ "$old_data" != "$data" ] || return 0
  systemctl disable -q "$old_unit" && fsync /etc/systemd/system/*.wants || return 1
  [ -n "$wal_dir" ] || return 0
  wal=$old_data/member/wal original=$wal_dir/aside.$(date -u +%Y%m%dT%H%M%SZ)
  { [ ! -e "$wal" ] || mv -T "$wal" "$old_data/${original##*/}.wal"; } && install -d -m 0700 "$wal" &&
    cp -a "$wal_dir"/*.wal "$wal" && relabel "$wal" && fsync "$wal"/*.wal "$wal" "$old_data/member" &&
    mkdir "$original" && mv "$wal_dir"/*.wal "$original" && fsync "$wal_dir"
}

# Gives the member to the user etcd and to etcd.service.
adopt() {
  chmod a+x /etc/etcd ${closed_folder:+"$closed_folder"} && chown etcd:etcd "$data" && chown -R etcd:etcd "$data/member" || return 1
  key=/etc/etcd/client-key.pem
  [ ! -e $key ] || { chgrp etcd $key && chmod 0640 $key; }
  systemctl disable -q "$old_unit" && systemctl enable -q etcd
}

hold_member() { systemctl disable -q etcd 2>/dev/null; }

# Once the data is back in $old_data. The member may have voted since, so its current log returns.
disown_member() {
  chmod "$tls_mode" /etc/etcd
  [ -z "$closed_folder" ] || chmod "$closed_mode" "$closed_folder"
  chmod "$data_mode" "$old_data"
  chown "$owner" "$old_data"
  chown -R "$owner" "$old_data/member"
  echo "$log_owners" | while read -r user file; do [ -z "$file" ] || chown -h "$user" "$file"; done
  if [ -n "$wal_dir" ] && ! ls "$wal_dir"/*.wal >/dev/null 2>&1; then
    cp -a "$old_data"/member/wal/*.wal "$wal_dir" && fsync "$wal_dir"/*.wal "$wal_dir" &&
      rm -r "$old_data/member/wal" || return 1
  fi
  [ "$was_enabled" != enabled ] || systemctl enable -q "$old_unit"
}
