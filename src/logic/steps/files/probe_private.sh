mode=$(stat -c %a "$file")
case $mode in *0) ;; *) echo "$file can be read by anyone: mode $mode"; exit 1 ;; esac
