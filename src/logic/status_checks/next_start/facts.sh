# shellcheck disable=SC3013 # every sh has -ef, and POSIX has since 2024
# Describes what etcd's next start needs, and what the running etcd has started with. A line that this user
# cannot find out is left out. Lists have one item on each line.
newline='
'
# shellcheck disable=SC2086 # one item on each line
say() { [ -z "$2" ] || printf "start $1 %s\n" $2; }

# Sets the variables that the functions below use. Fails unless etcd has finished its start.
describe_unit() {
  unit=$(systemctl show etcd -p "$properties") || return
  case $unit in *ActiveState=active*) ;; *) return 1 ;; esac
  say unit "$unit"

  user=root groups='' environment='' settings_files='' program='' has_capability=''
  for line in $unit; do
    value=${line#*=}
    case $line in
      MainPID=*) pid=$value ;;
      User=?*) user=$value ;;
      Group=?* | SupplementaryGroups=?*) groups="$groups $value" ;;
      AmbientCapabilities=*cap_dac_*) has_capability=yes ;;
      Environment=*) environment=$value ;;
      EnvironmentFiles=*) settings_files=$settings_files${value% (*}$newline ;;
      ExecStart=*) value=${value#*path=} && program=${value%% *} ;;
    esac
  done

  unit_files=$(
    set +f
    for folder in /etc /run /usr/local/lib /usr/lib /lib; do
      for file in "$folder/systemd/system/etcd.service" "$folder"/systemd/system/etcd.service.d/*.conf; do
        [ ! -e "$file" ] || echo "$file"
      done
    done
    for file in /etc/systemd/system/service.d/*.conf; do [ ! -e "$file" ] || echo "$file"; done
  )
  say unit-file "$unit_files"
}

describe_settings() {
  # A name in the unit can be a pattern.
  settings_files=$(set +f && for file in $settings_files; do echo "$file"; done)
  say settings-file "$settings_files"
  settings=
  for file in $settings_files; do
    if [ -r "$file" ]; then
      settings=$settings$(read_settings "$file" 'names=[A-Za-z_][A-Za-z0-9_]*')$newline
    elif [ -e "$file" ] || [ ! -x "${file%/*}" ]; then
      say unread-settings "$file"
    fi
  done
  say setting "$settings"
  case $settings in *//localhost:*) has_localhost || say unknown-host localhost ;; esac

  # The shell's read joins all words, so it shows whether the program is the only one.
  arguments=
  read -r arguments <"/proc/$pid/cmdline"
  [ "$arguments" = "$program" ] || arguments=$(tr '\0' '\n' <"/proc/$pid/cmdline")
  say argument "$arguments"
  [ ! -r "/proc/$pid/environ" ] || say running "$(tr '\0' '\n' <"/proc/$pid/environ")"
}

# Sets $uid, and $gids to the groups that the next start gives etcd, separated by commas.
describe_account() {
  # uid=102(etcd) gid=103(etcd) groups=103(etcd),4(adm)
  account=$(id "$user") || { say no-user "$user" && return 1; }
  uid=${account#uid=} && uid=${uid%%[!0-9]*}
  gids=
  IFS=,
  set --
  for group in ${account#* groups=}; do set -- "$@" "${group%%[!0-9]*}"; done
  IFS=' '
  # shellcheck disable=SC2086 # a list of words
  set -- "$@" $groups
  IFS=$newline
  for group; do
    case $group in *[!0-9]*)
      entry=$(getent group "$group") || { say no-group "$group" && return 1; }
      entry=${entry#*:*:}
      group=${entry%%:*} ;;
    esac
    gids=${gids:+$gids,}$group
  done
  # A file's permissions say nothing about a process that may override them.
  [ -z "$has_capability" ] && say account "$uid $gids"
}

as_etcd() { setpriv --reuid "$uid" --regid "${gids%%,*}" --groups "$gids" "$@"; }

# describe_paths PATH…
describe_paths() {
  find -L "$@" -maxdepth 0 -printf 'start path %y %m %U %G %s %T@ %C@ %p\n'
  for path; do
    if [ -e "$path" ] || [ "$path" = "$started_link" ]; then continue; fi
    # A path behind a folder that this user cannot enter is not known to be missing.
    if runs_as_root; then at=/; else at=$(realpath -m "$path"); fi
    until [ -e "$at" ]; do at=${at%/*} && at=${at:-/}; done
    if [ -x "$at" ] || [ ! -d "$at" ]; then say missing "$path"; fi
  done
}

# describe_access PATH…: root asks the kernel, also about $data_paths. The shell's own test does that, while uutils
# reads only the mode.
describe_access() {
  if runs_as_root; then
    # shellcheck disable=SC2016,SC2086 # the inner shell expands them; one path on each line
    as_etcd sh -c 'for path; do
      rights=:
      for right in r w x; do ! test "-$right" "$path" || rights=$rights$right; done
      [ -e "${path%/}" ] || rights=unseen
      printf "start rights %s %s\n" "$rights" "$path"
    done' sh "$@" $data_paths
  else
    # shellcheck disable=SC2012 # only ls shows an ACL
    ls -ldL "$@" | sed -n 's,^[^ ]*+ [^/]*,start acl ,p'
  fi
}

describe_program() {
  # These programs replace themselves with etcd, and an update of theirs needs no restart.
  case ${program##*/} in sh | bash | dash | env | nice | ionice | chrt | taskset | numactl) say program same && return ;; esac
  if [ "/proc/$pid/exe" -ef "$program" ] || cmp -s "/proc/$pid/exe" "$program"; then
    say program same
  # A start script is never the process.
  elif [ "$(head -c 2 "$program")" != '#!' ]; then
    say program other
  fi
}

is_open() (
  set +f
  for descriptor in "/proc/$pid"/fd/*; do [ ! "$descriptor" -ef "$1" ] || exit 0; done
  exit 1
)

# check_open FILE: etcd keeps writing to a file that was deleted or replaced, but finds only its name again.
check_open() {
  # A defragmentation closes the database for a moment.
  if is_open "$1" || { sleep 0.5 && is_open "$1"; }; then return; fi
  if [ -e "$1" ]; then say data-replaced "$1"; else say data-missing "$1"; fi
}

describe_data() {
  data='' wal='' previous=''
  IFS=" $newline"
  for item in $environment $settings $arguments; do
    case $previous$item in
      ETCD_DATA_DIR=*) data=${item#*=} ;;
      ETCD_WAL_DIR=* | *-wal-dir=*) wal=${item#*=} ;;
    esac
    case $item in *-wal-dir) previous=$item= ;; *) previous= ;; esac
  done
  IFS=$newline
  case $data in /*) ;; *) return ;; esac
  wal=${wal:-$data/member/wal}

  say data "$data"
  check_open "$data/member/snap/db"
  newest=$(set +f && for file in "$wal"/*.wal; do :; done && echo "$file")
  if [ -e "$newest" ]; then check_open "$newest"; else say data-missing "$wal"; fi
  find "/proc/$pid/fd" -lname '*.wal (deleted)' -printf 'start data-missing %l\n' -quit
  data_paths=$(set +f && printf '%s\n' "$data/member/" "$data/member/snap/" "$wal/" "$data/member/snap/db" "$wal"/*.wal "$data"/member/snap/*.snap)
  say data-path "$data_paths"
}

(
  set -f
  IFS=$newline
  cd / || exit 0
  describe_unit || exit 0
  describe_settings
  has_account='' data_paths=''
  ! describe_account || has_account=yes

  # Every word that looks like a path, and the folders above it.
  # shellcheck disable=SC2046 # one path on each line
  set -- $(printf '%s\n' "$started_link" "$dated_paths" "$unit" "$unit_files" "$settings_files" "$settings" "$arguments" |
    awk -F '[ ,="]' '{
      sub(/ ; argv.*/, "")
      for (i = 1; i <= NF; i++)
        for (path = $i; path ~ /^\/[^\/]/ && !seen[path]++; sub(/\/[^\/]*$/, "", path)) print path
    }')
  describe_paths "$@"
  # shellcheck disable=SC2086 # one path on each line
  say text "$(grep -sIH . $compared_files)"

  if [ -r "/proc/$pid/environ" ] && runs_as_root; then
    describe_program
    describe_data
  fi
  [ -z "$has_account" ] || describe_access "$@"
  # The lines above may describe two processes, if etcd has stopped meanwhile. /proc can hide other users' processes.
  if [ -d "/proc/$pid" ] || [ "$(systemctl show etcd -p MainPID --value)" = "$pid" ]; then say still running; fi
) 2>/dev/null
