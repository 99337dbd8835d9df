state=$(systemctl is-active etcd)
[ "$state" != failed ] || { echo 'etcd has failed'; exit 1; }
[ "$state" = active ] || { echo "etcd is $state"; exit 1; }
