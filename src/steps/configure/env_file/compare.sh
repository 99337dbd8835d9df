awk -F= -v is='@LABEL@' -v joined="$(@HAS_LOG@ && echo yes)" '
  NR == FNR { keys[++n] = $1; want[$1] = $0; next }
  { has[$1] = $0 }
  /^ETCD_(FORCE_NEW_CLUSTER=true|(CONFIG_FILE|DISCOVERY|DISCOVERY_SRV)=.@DROPPED@)/ {
    print is $0; print "should be: no " $1; differs = 1
  }
  END {
    for (i = 1; i <= n; i++) {
      key = keys[i]
      # A member with data does not read these again.
      if (has[key] == want[key] || joined && key ~ /^ETCD_INITIAL_CLUSTER/) continue
      if (has[key] != "") print is has[key]
      print "should be: " want[key]
      differs = 1
    }
    exit differs
  }' /dev/fd/3 - 3@WANTED@
