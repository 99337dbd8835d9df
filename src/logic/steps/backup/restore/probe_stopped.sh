state=$(systemctl is-active etcd)
case $state in inactive | failed) ;; *) echo "etcd is $state"; exit 1 ;; esac
