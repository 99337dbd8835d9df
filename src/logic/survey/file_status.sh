# One call of stat serves the whole survey.
newline='
'
# read_statuses PATH…: does not follow links.
read_statuses() {
  # Some versions of uutils stop at the first missing file.
  for path; do
    shift
    if [ -e "$path" ] || [ -L "$path" ]; then set -- "$@" "$path"; fi
  done
  statuses=$newline$(stat -c '%n: %a %d %i %s %U' "$@" 2>/dev/null)
}

# load_status PATH: sets $mode, $device, $inode, $size and $owner, or empties them and fails.
load_status() {
  case $statuses in *"$newline$1: "*) status=${statuses#*"$newline$1: "} ;; *) status= ;; esac
  # shellcheck disable=SC2086 # a list of words
  set -- ${status%%"$newline"*}
  # The owner comes last, because a name from a directory service can have spaces.
  mode=${1-} device=${2-} inode=${3-} size=${4-} owner=${5-}
  [ -n "$status" ]
}
