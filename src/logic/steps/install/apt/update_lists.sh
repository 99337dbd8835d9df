retry env LC_ALL=C apt-get update -q
# A broken source matters only if etcd is still missing.
! offers_etcd >/dev/null || exit 0

systemctl unmask etcd
if LC_ALL=C apt-cache policy etcd-server etcd-client | grep -qE '^ +[^ ]+ -[0-9]+$'; then
  pin=$(grep -lsE '^Package:.*etcd' /etc/apt/preferences /etc/apt/preferences.d/* | head -n 1)
  echo "$pinned_prefix${pin:-/etc/apt/preferences.d}"
elif [ "$status" = 0 ]; then
  # apt only warns of a source that it cannot reach. That source may have etcd.
  case $say in
    *'Failed to fetch'*) ;;
    *) echo "${missing_prefix}etcd-server or etcd-client is in none of the updated lists" ;;
  esac
fi
exit 100
