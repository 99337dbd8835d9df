@FUNCTIONS@
if [ "$ActiveState" = active ] && @HAS_LOG@; then
  end=$(($(date +%s) + @TIMEOUT@))
  members=$(ctl @URLS@ member list 2>/dev/null)
  all=$(voters | wc -l)
  # How many of the others a quorum can do without.
  spare=$((all - all / 2 - 2))
  [ "$spare" -ge 0 ] || spare=0
  settled @OWN_URLS@ "$spare" 'not restarted, since the others may have no quorum without it' || exit 1
  systemctl restart --no-block etcd || exit 1
@AWAIT_OLD_PROCESS@
  systemctl start etcd || exit 1
  end=$(($(date +%s) + @TIMEOUT@))
  settled nobody "$down" 'restarted, but not all members are healthy'
  exit
fi
