# Lists what etcd's start needs on this node, and harms one thing at a time. Nothing here knows quorate's files.
aside=/var/aside
settings=$(systemctl show etcd -p EnvironmentFiles --value | cut -d ' ' -f 1)

# In the machine's base image, a folder would be copied instead of renamed, and etcd would keep writing to the original.
own_data_folder() {
  systemctl stop etcd
  mv /var/lib/etcd $aside && mv $aside /var/lib/etcd
}

# Prints each case as "HARM THING".
list_cases() {
  program=$(systemctl show etcd -p ExecStart --value | sed 's/^{ path=\([^ ]*\).*/\1/')
  named=$(grep -o '="/[^"]*' "$settings" | cut -c 3- | sort -u)
  {
    systemctl show etcd -p FragmentPath,DropInPaths --value | tr ' ' '\n' | grep etcd
    printf '%s\n' "$settings" "$program"
    case ${program%/*} in /usr/*) ;; *) echo "${program%/*}" ;; esac
    for path in $named; do
      if [ -d "$path" ]; then find "$path" ! -name '*.tmp'; else printf '%s\n' "$path" "${path%/*}"; fi
    done
  } | sort -u | while read -r path; do
    printf '%s %s\n' remove "$path" close "$path" change "$path"
  done
  grep -o '^ETCD_[A-Z_]*' "$settings" | sed 's/^/spoil /'
  printf '%s\n' 'add ETCD_MAX_TXN_OPS=7d' 'add ETCD_CLIENT_CRL_FILE=/etc/none' 'add DAEMON_ARGS=--none' \
    'forget /etc/hosts' "rename $(systemctl show etcd -p User --value)"
}

# harm HARM THING: keeps the original, so that etcd's open files stay whole.
harm() {
  case $1 in
    remove) mv "$2" $aside ;;
    close)
      stat -L -c '%u:%g %a' "$2" >$aside
      chown 0:0 "$2" && chmod 600 "$2"
      ;;
    change)
      mv "$2" $aside
      if [ -d $aside ] || [ -L $aside ]; then mkdir "$2"; else echo 'garbage' >"$2"; fi
      [ -L $aside ] || { chown --reference $aside "$2" && chmod --reference $aside "$2"; }
      ;;
    spoil) cp -p "$settings" $aside && sed -i "s|^$2=.*|$2=garbage|" "$settings" ;;
    add) cp -p "$settings" $aside && echo "$2" >>"$settings" ;;
    forget) cp -p "$2" $aside && sed -i /localhost/d "$2" ;;
    rename) sed -i "s/^$2:/former-$2:/" /etc/passwd ;;
  esac
}

# The member serves a linearizable read, and counts for the others.
serves() { bash -lc 'timeout 5 etcdctl --dial-timeout 1s --command-timeout 1s get key'; }

# Restarts etcd as a reboot would. Fails as soon as etcd has, or after ten seconds.
restart() {
  systemctl kill -s KILL etcd || :
  systemctl stop etcd || :
  systemctl daemon-reload
  systemctl reset-failed
  systemctl start --no-block etcd || return
  end=$(($(date +%s) + ${1:-10}))
  while [ "$(date +%s)" -lt "$end" ]; do
    case $(systemctl show etcd -p SubState,NRestarts --value | tr '\n' ' ') in
      *running*) ! serves || return 0 ;;
      *failed* | *auto-restart* | [1-9]*) return 1 ;;
      *) sleep 0.1 ;;
    esac
  done
  return 1
}

# undo HARM THING [survived]: data on which the member has run again is newer than the original.
undo() {
  systemctl kill -s KILL etcd || :
  systemctl stop etcd || :
  case $1,$2,$3 in
    close,*) read -r owner mode <$aside && chown "$owner" "$2" && chmod "$mode" "$2" ;;
    *,/var/lib/*,survived) ;;
    remove,* | change,*) rm -rf "$2" && mv $aside "$2" ;;
    spoil,* | add,*) cp -p $aside "$settings" ;;
    forget,*) cp -p $aside "$2" ;;
    rename,*) sed -i "s/^former-$2:/$2:/" /etc/passwd ;;
  esac
  rm -rf $aside /var/lib/etcd/default
}
