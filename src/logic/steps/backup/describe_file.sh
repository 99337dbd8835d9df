stat -L -c '%Y %s %n' -- "$path" || exit 1
path=$(readlink -f -- "$path")
[ ! -e "$path.note" ] || sed 's/^/note /' "$path.note"
