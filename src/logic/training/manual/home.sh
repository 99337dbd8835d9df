home=$(getent passwd "$user" | cut -d: -f6)
[ -d "$home" ] || { echo "$user has no home directory"; exit 1; }
# Root must not follow a link that the user has made, and cannot write to a home on NFS.
as_user() {
  if [ "$user" = root ]; then "$@"; else setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups "$@"; fi
}
# create UMASK FILE: writes standard input to a new file of the user's. It fails if FILE exists.
# shellcheck disable=SC2016 # the inner shell expands them
create() { as_user sh -Cc 'umask "$1" && cat >"$2"' sh "$@"; }
