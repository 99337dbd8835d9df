if [ "$ActiveState" = active ] && [ -d "$data/member/wal" ]; then
  end=$(($(date +%s) + health_timeout))
  members=$(ctl "$endpoints" member list 2>/dev/null)
  require_quorum_without "$own_urls" 'not restarted, since the others may have no quorum without it'
  systemctl restart --no-block etcd || exit 1
  await_exit
  systemctl start etcd || exit 1
  end=$(($(date +%s) + health_timeout))
  settled nobody "$down" 'restarted, but not all members are healthy'
  exit
fi
