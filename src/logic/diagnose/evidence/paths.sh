# The paths that etcd uses, and those that an error names. $data is the data directory, and $errors the
# output of a failed task.

# describe PATH: what should be the same on all nodes, for PATH and its parents.
describe() (
  [ -e "$1" ] || exit 0
  part=$1
  while [ -n "$part" ]; do
    echo "path $(stat -L -c '%a %U:%G' "$part") $part"
    case $(ls -ldL "$part") in ??????????+*) echo "acl $part" ;; esac
    part=${part%/*}
  done
)
for file in "$program" /etc/etcd/ca.pem /etc/etcd/kubernetes.pem /etc/etcd/kubernetes-key.pem; do
  describe "$file"
  [ ! -f "$file" ] || echo "content $(stat -L -c %s "$file") $(sha256sum <"$file" | cut -c -8) $file"
done
for file in '' /member/wal /member/snap /member/snap/db; do describe "$data$file"; done

# The shell's own test asks the kernel, while that of uutils reads only the mode.
as_etcd() { setpriv --reuid "$user" --regid "$(id -g "$user")" --init-groups sh -c '"$@"' sh "$@"; }
# inspect PATH: prints "problem KIND PATH PLACE" for each thing that keeps PATH from being used.
inspect() {
  case $1 in "$program") access=-x ;; "$data" | "$data"/*) access=-w ;; *) access=-r ;; esac
  find_nearest "$1"
  [ "$at" = "$1" ] || access=-w
  report_problems "$1" "$access"
  [ -e "$at" ] || return
  describe "$at"

  denied=
  while [ -n "$at" ]; do
    ! as_etcd test ! "$access" "$at" 2>/dev/null || denied=$at
    at=${at%/*} access=-x
  done
  [ -z "$denied" ] || echo "problem denied $1 $denied"
}
# etcd's JSON log also names its own source files.
printf '%s\n' "$log" "$errors" | grep -iE 'denied|not permitted|read-only|no space|no such file|many levels' |
  sed -E 's/"(caller|stacktrace)":"[^"]*//g' |
  grep -oE '/[A-Za-z0-9_.+@/-]+' | awk '!seen[$0]++' | head -n 12 | while read -r path; do inspect "$path"; done

# Another process that has locked the database.
if [ -e "$data/member/snap/db" ]; then
  awk -v inode="$(stat -c %i "$data/member/snap/db")" '{ split($6, id, ":") } id[3] == inode { print $5 }' /proc/locks |
    while read -r holder; do
      [ ! -e "/proc/$holder/cgroup" ] || grep -qsF "/$etcd_unit" "/proc/$holder/cgroup" ||
        echo "locked $holder $(cat "/proc/$holder/comm")"
    done
fi
