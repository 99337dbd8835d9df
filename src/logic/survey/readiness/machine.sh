# What on this machine would make etcd's first start fail. The arguments are the paths that a setup writes.

# Two processes for all paths, where report_problems needs seven for each.
look_writable() {
  for path; do
    find_nearest "$path"
    [ -w "$at" ] && { [ "$at" != "$path" ] || [ -w "${path%/*}" ]; } || return 1
    shift
    set -- "$@" "$at"
  done
  case $(stat -f -c ' %d/%c' "$@") in *' 0/'[1-9]*) return 1 ;; esac
  for word in $(lsattr -d "$@" 2>/dev/null); do
    case $word in /*) ;; *a*) return 1 ;; esac
  done
}
look_writable "$@" || for path; do report_problems "$path" -w; done

for program in $programs; do
  # A text file would run as a script. Unlike timeout, bash refuses a binary that the kernel cannot run.
  ! grep -qI '' "$program" || continue
  # shellcheck disable=SC2016 # bash expands it
  timeout 5 bash -c 'exec "$0" --help' "$program" >/dev/null 2>&1 </dev/null
  [ $? -lt 126 ] && [ -s "$program" ] || echo "broken $program"
done

# systemd does not read the drop-ins of a unit that is not installed yet. The values of flags may be secret.
for file in /etc/systemd/system/etcd.service.d/*.conf /etc/default/etcd; do
  [ -f "$file" ] || continue
  # shellcheck disable=SC2162 # a backslash continues a line, as it does for systemd
  while IFS="$IFS=" read key value || [ -n "$key" ]; do
    flags=
    for word in $value; do
      word=${word#[\"\']}
      case $word in --*) flags="$flags ${word%%[=\"\']*}" ;; esac
    done
    case $key in
      ExecStart) if [ -n "$value" ]; then echo "command$flags $file"; else echo "no-command $file"; fi ;;
      DAEMON_ARGS) echo "arguments$flags" ;;
      Requires | Requisite | BindsTo)
        for unit in $value; do
          case $unit,$(systemctl show -p LoadState --value -- "$unit" 2>/dev/null) in
            *%*) ;;
            *,masked) echo "dependency requires $unit, which is masked" ;;
            *,not-found) echo "dependency requires $unit, which does not exist" ;;
          esac
        done ;;
    esac
  done <"$file"
done

# The lowest bit is IFF_UP.
if [ -r /sys/class/net/lo/flags ] && read -r flags </sys/class/net/lo/flags; then
  [ $((flags & 1)) = 1 ] || echo 'loopback down'
fi
