# find_nearest PATH: sets $at to PATH, or else to the nearest folder that exists, where it has to be created.
find_nearest() {
  at=$1
  until [ -e "$at" ] || [ -L "$at" ]; do at=${at%/*}; at=${at:-/}; done
}

# report_problems PATH -r|-w|-x: prints "problem KIND PATH PLACE" for each thing that keeps even root from using PATH.
report_problems() {
  find_nearest "$1"
  [ -e "$at" ] || { echo "problem link $1 $at"; return; }

  findmnt -rno VFS-OPTIONS,TARGET -T "$at" | tail -n 1 | while read -r options mount; do
    case ,$options, in *,ro,*) echo "problem ro $1 $mount" ;; esac
    case $2,$options, in -x*,noexec,*) echo "problem noexec $1 $mount" ;; esac
    # File systems without a fixed number of inodes report 0 of 0.
    case $(stat -f -c '%d %c' "$at") in '0 '[1-9]*) echo "problem inodes $1 $mount" ;; esac
  done

  for place in "$at" "${1%/*}/"; do
    case $(lsattr -d "$place" 2>/dev/null | cut -d ' ' -f 1) in *[ia]*) echo "problem immutable $1 ${place%/}" ;; esac
  done
}
