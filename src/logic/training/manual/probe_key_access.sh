case $(stat -c %a "$file" 2>/dev/null) in *[1-7]) mistake "anyone can read the key: mode $(stat -c %a "$file")" ;; esac
if ! said=$(probe); then
  if [ -d /etc/etcd ] && id etcd >/dev/null 2>&1; then
    setpriv --reuid etcd --regid etcd --init-groups test -x /etc/etcd || mistake "$said" 'chmod 0755 /etc/etcd'
  fi
  [ ! -e "$file" ] || echo 'not yet: it runs as the user etcd, not as root'
  echo "$said"
  exit 1
fi
