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
  statuses=$newline$(stat -c '%n: %a %U %d %i %s' "$@" 2>/dev/null)
}

# load_status PATH: sets $mode, $owner, $device, $inode and $size, or empties them and fails.
load_status() {
  case $statuses in *"$newline$1: "*) status=${statuses#*"$newline$1: "} ;; *) status= ;; esac
  # shellcheck disable=SC2086 # a list of words
  set -- ${status%%"$newline"*}
  mode=${1-} owner=${2-} device=${3-} inode=${4-} size=${5-}
  [ -n "$status" ]
}
