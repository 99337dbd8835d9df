case $(systemctl is-active etcd) in active | activating) exit 0 ;; esac
# While quorate is changing this machine, etcd may be stopped on purpose.
[ -e "$lock" ] && ! flock -n "$lock" true
