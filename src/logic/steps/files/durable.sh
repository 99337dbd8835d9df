# flush PATH…: forces files, and folders with their content, onto the disk.
flush() { find "$@" ! -type l -exec sync {} +; }
# put_in_place NEW TARGET: a power cut leaves the whole old TARGET, or the new one once this has returned.
put_in_place() { flush "$1" && mv -fT "$1" "$2" && sync "${2%/*}/"; }
