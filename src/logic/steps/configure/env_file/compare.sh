# compare_settings LABEL: compares the settings on standard input with $wanted.
compare_settings() {
  joined=
  [ ! -d "$data/member/wal" ] || joined=yes
  awk -F= -v is="$1" -v joined="$joined" -v removed=" $removed_keys " '
    NR == FNR { keys[++n] = $1; want[$1] = $0; next }
    { has[$1] = $0 }
    /^ETCD_(FORCE_NEW_CLUSTER=true|(CONFIG_FILE|DISCOVERY|DISCOVERY_SRV)=.)/ ||
    /^ETCD_.*=/ && index(removed, " " $1 " ") {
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
    }' /dev/fd/3 - 3<<WANTED
$wanted
WANTED
}
