# Sets $file to the one to judge: $target once the user has written it, and until then $starter.
is_users() {
  # A node that joins can have the settings of its former member.
  [ -z "$joins" ] || { grep -qsx "$sha256" "$stamp" && [ -n "$(find "$target" -cnewer "$stamp")" ]; }
}
choose_file() {
  file=$starter
  if [ -f "$target" ] && is_users && read_settings "$target" | grep -qE '^ETCD_(NAME|LISTEN|ADVERTISE|INITIAL)'; then
    file=$target
  elif [ ! -e "$starter" ]; then
    # The user may have moved it to the wrong place.
    for other in "/etc/default/$name" "/etc/etcd/$name" "/etc/$name" "$target.conf"; do
      [ ! -f "$other" ] || file=$other
    done
  fi
  blanks=$(read_settings "$file" 2>/dev/null | grep -o '__[A-Z]*__' | sort -u | paste -sd ' ')
}
choose_file
# The user can move the file while it is read.
[ -e "$file" ] || choose_file
editor=nano
command -v "$editor" >/dev/null || editor="vi"
