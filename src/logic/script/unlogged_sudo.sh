# Runs `sudo OPTION… sh -s` with named pipes for its streams, so that sudo's I/O log gets no secret.
# A pipe stores nothing, and only this user and root can open these. Root's shell removes their names.
#
# $1 is empty, or the line that ends the answers to sudo's prompts. The other arguments are sudo's, up to
# a command that opens the pipes in the folder $0.
#
# The lines are joined and put in single quotes for the login shell, which may be csh or fish. So every
# command ends with a semicolon, and there is no single quote and no exclamation mark.
go=$1; shift;
dir=$(mktemp -d -p /dev/shm 2>/dev/null || mktemp -d) || exit 1;
mkfifo "$dir/in" "$dir/out" "$dir/err" "$dir/answers" || { rm -rf "$dir"; exit 1; };

# Opening a pipe waits for its other end, unless that is open already, as 4 is. 5 keeps early input.
exec 3<&0 4<>"$dir/in";
# shellcheck disable=SC2094 # the two ends of a pipe
exec 5<"$dir/in" 6>"$dir/in" 4>&-;
(
  {
    exec <&3 5<&- >"$dir/answers" 2>/dev/null;
    while [ -n "$go" ]; do
      IFS= read -r line || exit;
      [ "$line" = "$go" ] && break;
      printf "%s\n" "$line";
    done;
    exec dd bs=65536 >&6;
  } &
);
exec 6>&-;

dd bs=65536 <"$dir/out" 2>/dev/null &
dd bs=65536 <"$dir/err" >&2 2>/dev/null &
exec 7>"$dir/out" 8>"$dir/err";

# sudo makes the streams that it logs non-blocking, so it must not share one with dd.
env LC_ALL=C sudo "$@" "$dir" <"$dir/answers" >&7 2>&8; status=$?;
exec 7>&- 8>&-;
rm -rf "$dir";
wait;
exit "$status";
