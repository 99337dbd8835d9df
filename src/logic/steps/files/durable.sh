# uutils, whose programs are links, ignores the paths of a plain sync, and waits for every disk. There, -d
# reports a failed write, and -f adds owners, modes and renames.
# fsync PATH…: forces files, and the entries of folders, onto the disk.
fsync() { if [ -L /bin/sync ]; then sync -d "$@" && sync -f "$@"; else sync "$@"; fi; }
# flush PATH…: the same for everything below a folder.
flush() {
  if [ $# = 1 ] && [ -f "$1" ] && [ ! -L "$1" ]; then
    fsync "$1"
  elif [ -L /bin/sync ]; then
    find "$@" ! -type l -exec sync -d {} + -exec sync -f {} +
  else
    find "$@" ! -type l -exec sync {} +
  fi
}
# put_in_place NEW TARGET: a power cut leaves the whole old TARGET, or the new one once this has returned.
put_in_place() { flush "$1" && mv -fT "$1" "$2" && fsync "${2%/*}/"; }
