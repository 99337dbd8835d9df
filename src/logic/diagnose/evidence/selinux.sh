# What SELinux has denied since shortly before etcd's last start. Follows unit.sh.
if command -v getenforce >/dev/null && [ "$(getenforce)" = Enforcing ]; then
  since=$(($(date +%s) - ${now%.*} + $(property InactiveExitTimestampMonotonic) / 1000000 - 30))
  {
    # Without auditd, the records are only in the journal.
    journalctl _TRANSPORT=audit --since "@$since" --quiet --no-pager -o cat
    tail -c 2000000 /var/log/audit/audit.log | awk -F '[(.]' -v since="$since" '$2 + 0 >= since'
  } 2>/dev/null | grep -a 'avc: *denied.*etcd.*permissive=0' | tail -n 1 | sed 's/.*avc: */denial /'
fi
