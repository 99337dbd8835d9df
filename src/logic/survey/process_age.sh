# ticks_at_start PID: prints when the process started, in hundredths of a second since the boot.
ticks_at_start() {
  read -r process_status <"/proc/$1/stat" || return
  # The name, in parentheses, can contain anything.
  # shellcheck disable=SC2086 # a list of numbers
  set -- ${process_status##*) }
  echo "${20}"
}

# age_in_ticks PID: compares its start with that of a new process. Fails if it has ended.
age_in_ticks() {
  process_start=$(ticks_at_start "$1" 2>/dev/null) && echo $(($(ticks_at_start self) - process_start))
}

# started_at PID: prints the second after the process started.
started_at() {
  while read -r name boot && [ "$name" != btime ]; do :; done </proc/stat
  process_start=$(ticks_at_start "$1") && echo $((boot + 1 + process_start / 100))
}
