# has_no_data DIR: an etcd that was rejected at startup leaves only an empty database.
has_no_data() {
  set -- "$1/member" "$1/member/snap/db"
  [ ! -e "$1/wal" ] && ! ls "$1"/snap/*.snap >/dev/null 2>&1 || return 1
  [ "$(stat -c %s "$2" 2>/dev/null || echo 0)" -le 16384 ] ||
    { [ "$(od -An -j56 -N8 -tu8 "$2" | tr -d ' ')" = 5 ] && ! grep -qa members "$2"; }
}
