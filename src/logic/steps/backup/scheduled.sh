back_up() {
  lock_database
  # A stale or corrupt snapshot must not push out a good one. Listing alarms needs a quorum.
  attempts=0 note=
  until alarms=$(own_ctl alarm list 2>&1); do
    case $alarms in *'user name'* | *'permission denied'*) fail "etcd does not serve: $(error_in "$alarms")" ;; esac
    # A backup that was missed runs right after the boot, when etcd may still be starting.
    [ $((attempts += 1)) = 12 ] || continue
    own_status >/dev/null || fail "etcd does not serve: $(error_in "$alarms")"
    note=no-quorum
    break
  done
  case $alarms in *CORRUPT*) fail 'the alarm CORRUPT is set' ;; esac

  [ -n "$note" ] || note=$(compare_data)
  case $note in
    outvoted) fail "this member's data differs from a majority's; quorate check names the repair" ;;
    agrees | others-differ) note= ;;
  esac

  status=$(own_ctl endpoint status -w json 2>&1)
  origin=$(echo "$status" | sed -n 's/.*"cluster_id":\([0-9]*\).*"revision":\([0-9]*\).*/\1 \2/p' | grep .) ||
    fail "etcd does not report its revision: $(error_in "$status")"
  # Old backups must give way to a growing database, even if no new one fits.
  if yields_to_etcd && ! (require_backup_space "${file%/*}") 2>/dev/null; then
    with_new_backup | prune '' | write_ledger
  fi
  keep_backup save_snapshot "$file"
  with_new_backup | write_ledger
}

with_new_backup() { { echo "$origin $file"; grep -svF " $file" "$ledger"; } | this_cluster; }

# The ledger has a line for each backup, newest first: cluster ID, revision and path.
write_ledger() {
  { mkdir -p "${ledger%/*}" && cat >"$ledger.new" && put_in_place "$ledger.new" "$ledger"; } ||
    fail "$ledger cannot be written"
}

# Prints the ledger up to the first backup with another ID or a higher revision. That one and those
# before it are from an earlier cluster. Adopted backups have '-' for both.
this_cluster() {
  read -r cluster newer path && echo "$cluster $newer $path"
  while read -r id revision path; do
    [ "$revision" != - ] || revision=$(revision_of "$path" </dev/null | grep .) || revision=$newer
    case $id in - | "$cluster") ;; *) break ;; esac
    [ "$revision" -le "$newer" ] || break
    newer=$revision
    echo "$cluster $revision $path"
  done
}

# Sets $problem if the command fails. Its output may contain credentials, so it goes only to the journal.
run_after() {
  # Some shells quote the line with a syntax error.
  sh -n "$after_file" 2>/dev/null || { problem="the command in 'after' has a syntax error, or is missing; 'quorate up' installs it again"; return; }
  if [ -n "$gets_copy" ]; then
    copies=${file%/*}/.copy-$(uname -n)
    backup_copy=$copies/${file##*/}
    rm -rf "$copies"
    if ! output=$({ require_backup_space "${file%/*}" && mkdir "$copies" && cp -p --reflink=auto "$file" "$copies"; } 2>&1); then
      rm -rf "$copies"
      problem="the backup could not be copied for the command in 'after': $(error_in "$output")"
      return
    fi
    export backup_copy
  fi
  # Any user can read a command line, so the inner shell reads the command itself.
  # shellcheck disable=SC2016 # the inner shell expands them
  after_file=$after_file sh -ec 'eval "$(cat "$after_file")${backup_copy:+ \"\$backup_copy\"}"' after "$file" ||
    problem="the command in 'after' exited with status $?"
  [ -z "$gets_copy" ] || rm -rf "$copies"
}

# record RESULT: `quorate status` reads this line.
record() {
  # The second line is missing if the first is in UTC, whatever the zone is called.
  due=$(systemd-analyze calendar "$schedule" |
    sed -n 's/^ *\(Next elapse\|(in UTC)\): [^ ]* \([0-9-]* [0-9:]*\).*/\2/p' | tail -n 1)
  [ -n "$due" ] || fail "systemd finds no next time for the schedule '$schedule'"
  mkdir -p "${status_file%/*}"
  printf '%s %s\n' "$(TZ=UTC0 date -d "$due" +%s)" "$1" >"$status_file.new" && put_in_place "$status_file.new" "$status_file" &&
    publish
}

# Repeats the result for a `quorate status` that has no root.
publish() {
  newest=$(cut -d ' ' -f 3- "$ledger" 2>/dev/null | while read -r path; do is_doubted "$path" || { echo "$path"; break; }; done)
  {
    sed 's/^/timer /' "$status_file"
    if [ -e "$newest" ] && is_intact "$newest"; then stat -c 'backup %Y %s %n' "$newest"; fi
  } >"$summary.new" && chmod 0644 "$summary.new" && put_in_place "$summary.new" "$summary"
}

# An editor creates this file for everyone to read.
[ ! -e "$environment" ] || chmod go= "$environment"

if [ "${1:-}" = --reschedule ]; then
  record "$(cut -d ' ' -f 2- "$status_file" 2>/dev/null || echo pending)"
  exit
fi
if ! log=$(back_up 2>&1); then
  printf '%s\n' "$log"
  record "failed $(printf '%s\n' "$log" | tail -n 1 | cut -c 1-300)"
  exit 1
fi
echo "$log"
problem=
case $(cat "$file.note" 2>/dev/null) in
  no-quorum) problem='the backup is saved, but without a quorum, its data could not be compared' ;;
  disputed) problem='the backup is saved, but the members have different data, and none has a majority' ;;
  *) [ -z "$after_file" ] || run_after ;;
esac
if [ ! -e "$file" ]; then
  problem="the backup is gone after the command in 'after'"
elif ! is_intact "$file"; then
  problem="the backup is damaged after the command in 'after'"
fi
prune "$keep" <"$ledger" | write_ledger
[ -z "$problem" ] || { record "failed $problem"; fail "$problem"; }
record ok
