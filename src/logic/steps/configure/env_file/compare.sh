# compare_settings LABEL: compares the settings on standard input with $wanted.
compare_settings() {
  joined=
  [ ! -d "$data/member/wal" ] || joined=yes
  awk -F= -v is="$1" -v joined="$joined" -v removed=" $removed_keys " '
    # Spellings that mean the same to etcd become one.
    function meaning(key, line,   value, items, count, uses, name, i, j, item) {
      value = substr(line, length(key) + 2)
      if (key ~ /_CERT_AUTH$/ && value ~ /^(1|t|T|True|TRUE)$/) return "true"
      if (key == "ETCD_DATA_DIR") sub(/\/+$/, "", value)
      if (key !~ /_URLS$|^ETCD_INITIAL_CLUSTER$/) return value
      if (key == "ETCD_LISTEN_CLIENT_URLS") gsub(/\/127\.0\.0\.1:/, "/localhost:", value)
      count = split(value, items, ",")
      # A member that joins ignores the names of the others, unless two have the same one.
      if (key == "ETCD_INITIAL_CLUSTER" && want[key "_STATE"] ~ /=existing$/) {
        for (i = 1; i <= count; i++) uses[name[i] = substr(items[i], 1, index(items[i], "=") - 1)]++
        for (i = 1; i <= count; i++)
          if (name[i] != "" && "ETCD_NAME=" name[i] != want["ETCD_NAME"]) sub(/^[^=]*/, uses[name[i]], items[i])
      }
      for (i = 2; i <= count; i++)
        for (j = i; j > 1 && items[j - 1] > items[j]; j--) { item = items[j]; items[j] = items[j - 1]; items[j - 1] = item }
      value = ""
      for (i = 1; i <= count; i++) value = value "," items[i]
      return value
    }
    NR == FNR { if (NF) keys[++n] = $1; want[$1] = $0; next }
    { has[$1] = $0 }
    /^ETCD_(FORCE_NEW_CLUSTER=true|(CONFIG_FILE|DISCOVERY|DISCOVERY_SRV)=.)/ ||
    /^ETCD_.*=/ && index(removed, " " $1 " ") {
      print is $0; print "should be: no " $1; differs = 1
    }
    END {
      for (i = 1; i <= n; i++) {
        key = keys[i]
        # A member with data does not read these again.
        if (joined && key ~ /^ETCD_INITIAL_CLUSTER/) continue
        if (has[key] != "" && meaning(key, has[key]) == meaning(key, want[key])) continue
        if (has[key] != "") print is has[key]
        print "should be: " want[key]
        differs = 1
      }
      exit differs
    }' /dev/fd/3 - 3<<WANTED
$wanted
WANTED
}
