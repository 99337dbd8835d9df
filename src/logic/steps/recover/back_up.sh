trap '' HUP PIPE
systemctl stop etcd
lock_database
keep_backup copy_database "$backup"
[ -z "$restores" ] || require_backup_space "$data"
