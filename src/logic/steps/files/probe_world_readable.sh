mode=$(stat -c %a "$file")
case $mode in *[4567]) ;; *) echo "$file cannot be read by etcd: mode $mode"; exit 1 ;; esac
