back_up() {
  lock_database
  # A stale or corrupt snapshot must not push out a good one. Listing alarms needs a quorum.
  attempts=0
  until alarms=$(own_ctl alarm list 2>&1); do
    # A backup that was missed runs right after the boot, when etcd may still be starting.
    attempts=$((attempts + 1))
    case $attempts,$alarms in 12,* | *'user name'* | *'permission denied'*)
      fail "etcd does not serve: $(error_in "$alarms")" ;;
    esac
  done
  case $alarms in *CORRUPT*) fail 'the alarm CORRUPT is set' ;; esac
  keep_backup save_snapshot "$file"
  # The names sort by time. The new file stays even if the clock was set back.
  printf '%s\n' "$prefix"*_scheduled.db | grep -vxF "$file" | sort -r | tail -n "+$keep" | xargs -r -d '\n' rm -f
}

# record RESULT: `quorate status` reads this line.
record() {
  due=$(systemd-analyze calendar "$schedule" | sed -n 's/^ *\(Next elapse\|(in UTC)\): \(.* UTC\)$/\2/p' | tail -n 1)
  [ -n "$due" ] || fail "systemd finds no next time for the schedule '$schedule'"
  mkdir -p "${status_file%/*}"
  printf '%s %s\n' "$(date -d "$due" +%s)" "$1" >"$status_file.new" && mv -f "$status_file.new" "$status_file"
}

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
# The command's output may contain credentials, so it goes only to the journal.
sh -ec "$after" after "$file" || { record "failed the command in 'after' exited with status $?"; exit 1; }
record ok
