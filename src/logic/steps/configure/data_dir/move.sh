# shellcheck disable=SC2030,SC2031,SC2154 # $data changes only for the subshell; the caller sets $old_data
# relocate FROM TO: at every moment, one of the two has all the data. A copy's original stays, with the date added.
relocate() {
  [ ! -e "$2/member" ] || { echo "$2/member already exists"; return 1; }
  if [ "$(findmnt -no TARGET -T "$1")" = "$(findmnt -no TARGET -T "$2")" ]; then
    mv -T "$1/member" "$2/member" && relabel "$2/member" && fsync "$1/" "$2/"
    return
  fi
  copy=$2/aside.moving
  rm -rf "$copy"
  cp -a "$1/member" "$copy" && relabel "$copy" && flush "$copy" && mv -T "$copy" "$2/member" && copy=$2/member &&
    fsync "$2/" && (data=$1 && move_data_aside) && return
  rm -rf "$copy"
  return 1
}

move_data() { relocate "$old_data" "$data"; }

# The member may have voted since the move, so the original must not be used again.
move_data_back() {
  [ -e "$old_data/member" ] || relocate "$data" "$old_data" || return 1
  data=$old_data
}
