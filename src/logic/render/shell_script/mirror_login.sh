
# mirror_login: prints an assignment of the login that `source` has in the cluster file.
mirror_login() {
  awk -v rest="@$mirror" -v quote="'" '
    { sub(/#.*/, "") }
    match($0, /source[^=]*=[^:]*:\/\//) && (end = index($0, rest)) {
      login = substr($0, RSTART + RLENGTH, end - RSTART - RLENGTH)
      if (!index(login, quote)) { print "mirror_login=" quote login quote; found = 1; exit }
    }
    END { exit !found }' <"$cluster_file"
}
mirror_login >/dev/null || { echo "$cluster_file has no login for $mirror" >&2; exit 1; }
