
# mirror_login: prints an assignment of the login that `source` has, or else the login file for its server.
mirror_login() {
  awk -v rest="@$mirror" -v quote="'" '
    { sub(/#.*/, "") }
    match($0, /source[^=]*=[^:]*:\/\//) && (end = index($0, rest)) {
      login = substr($0, RSTART + RLENGTH, end - RSTART - RLENGTH)
      if (!index(login, quote)) { print "mirror_login=" quote login quote; found = 1; exit }
    }
    END { exit !found }' <"$cluster_file" && return
  [ -e "$login_file" ] && awk -v start="$scheme://" -v rest="@${mirror%%/*}/" -v quote="'" '
    { sub(/\r$/, "") }
    index($1, start) == 1 && (end = index($1 "/", rest)) && !index($1, quote) {
      print "mirror_login=" quote substr($1, length(start) + 1, end - length(start) - 1) quote; found = 1; exit
    }
    END { exit !found }' <"$login_file"
}
mirror_login >/dev/null || { echo "neither $cluster_file nor $login_file has a login for $mirror" >&2; exit 1; }
