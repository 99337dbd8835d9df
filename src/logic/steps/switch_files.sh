# $state/new has the staged files, and $state/old those that they replace, each under its full path.
exists() { [ -e "$1" ] || [ -L "$1" ]; }

# checksums PATH: of a file, or of all files in a folder.
checksums() {
  if [ -d "$1" ]; then (cd "$1" && find -L . -type f -exec sha256sum {} + | sort); else sha256sum <"$1"; fi
} 2>/dev/null

# save PATH…: the folder appears whole, and marks the switch as begun.
save() {
  rm -rf "$state/saving" && mkdir "$state/saving" || return 1
  for path; do
    echo "$path" >>"$state/saving/paths"
    mkdir -p "$state/saving${path%/*}"
    ! exists "$path" || cp -a "$path" "$state/saving$path" || return 1
  done
  put_in_place "$state/saving" "$state/old"
}

# put old|new: a path that the folder lacks is removed.
put() {
  while read -r path; do
    if exists "$state/$1$path"; then
      temporary=${path%/*}/.quorate-switch
      rm -rf "$temporary" && cp -a "$state/$1$path" "$temporary" || return 1
      [ -L "$path" ] || [ ! -d "$path" ] || rm -r "$path"
      put_in_place "$temporary" "$path" || return 1
      relabel "$path"
    else
      rm -rf "$path"
    fi
  done <"$state/old/paths"
  ! grep -q /systemd/ "$state/old/paths" || systemctl daemon-reload
}

# Ends the switch. Replaced files stay beside the new ones, with the date added.
finish() {
  [ -d "$state/old" ] || return 0
  date=$(date -u +%Y%m%dT%H%M%SZ)
  while read -r path; do
    old=$state/old$path
    if [ -e "$old" ] && [ ! -L "$old" ] && [ "$(checksums "$old")" != "$(checksums "$path")" ]; then
      cp -aT --backup=numbered "$old" "$path.$date" && flush "$path.$date" || return 1
    fi
  done <"$state/old/paths"
  rm -rf "$state/saving" && mv -T "$state/old" "$state/saving" && fsync "$state" && rm -r "$state/saving"
}
