state=$(dpkg-query -W -f '${Package}:${db:Status-Status} ' etcd etcd-server 2>/dev/null)
case $state in *:[!n]*) echo "the distribution's package is there: $state"; exit 1 ;; esac
[ ! -e /var/lib/etcd.moving ] || { echo '/var/lib/etcd has not been moved back'; exit 1; }
[ ! -e /etc/default/.etcd.kept ] || { echo 'the settings have not been moved back'; exit 1; }
