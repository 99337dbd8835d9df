# shellcheck shell=sh
# How the scripts report their work: one line for each phase, with its time.

# Prints the time since $1, which is in seconds since the epoch.
time_since() {
  seconds=$(($(date +%s) - $1))
  if [ $seconds -lt 60 ]; then echo "$seconds s"; else echo "$((seconds / 60)) min $((seconds % 60)) s"; fi
}

can_redraw() { [ -t 1 ] && [ "${TERM:-dumb}" != dumb ] && [ -z "${ACCESSIBLE:-}" ]; }

# Gives the reason for sudo's prompt, if the next sudo is going to show one: `announce_sudo 'install packages'`.
announce_sudo() {
  [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null || echo "sudo needs your password to $1"
}

# Runs a command, shows its progress meanwhile, and returns its exit code:
#
#   phase 'Building quorate' 'Built quorate' cargo build
#
# The command's standard output is for the user. Its standard error goes to a log, which is kept only after a failure.
phase() { (run_phase "$@"); }

# Needs a subshell of its own, for its variables and traps.
run_phase() {
  set +e
  doing=$1 finished=$2 started=$(date +%s) erase=''
  shift 2
  if can_redraw; then erase=$(printf '\r\033[K'); fi
  log=$(mktemp "${TMPDIR:-/tmp}/quorate-log.XXXXXX") || exit
  exec 4>&1

  # Before the traps, with which a subshell that has only just started could swallow the signal that ends it.
  # That signal misses the programs that the subshell is waiting for, which would complain that the log is gone.
  show_progress 2>/dev/null &
  progress=$!
  trap 'end_progress; rm -f "$log"; exit 130' INT TERM HUP
  status=$({ { ("$@") </dev/null 2>"$log" 3>&- 4>&-; echo $? >&3; } | print_lines >&4; } 3>&1)
  end_progress

  if [ "$status" = 0 ]; then
    rm -f "$log"
    echo "$finished in $(time_since "$started")"
  else
    echo "$doing failed after $(time_since "$started"). The end of $log:" >&2
    final_lines <"$log" | tail -n 30 >&2
  fi
  exit "${status:-1}"
}

# For a phase whose command prints nothing that is meant for the user.
to_log() { "$@" >&2; }

print_lines() {
  while IFS= read -r line || [ -n "$line" ]; do printf '%s%s\n' "$erase" "$line"; done
}

# On a terminal, redraws one line each second. Elsewhere, adds a line often enough that no minute is silent.
show_progress() {
  next_line=$((started + 3))
  while sleep 1 >/dev/null 2>&1 4>&- && kill -0 $$ 2>/dev/null; do
    if [ -z "$erase" ] && [ "$(date +%s)" -ge $next_line ]; then
      printf '%.120s\n' "$(progress_line)"
      next_line=$(($(date +%s) + 45))
    elif [ -n "$erase" ] && ! is_asking_for_password; then
      # The terminal must not wrap this line, because only its last row could be erased.
      printf '%s\033[?7l%s \033[?7h' "$erase" "$(progress_line)"
    fi
  done
}

progress_line() {
  activity=$(last_line)
  printf %s "$doing, $(time_since "$started")${activity:+: $activity}"
}

# In the C locale, because the tools of macOS refuse a character that `tail` has cut in two.
last_line() { tail -c 2000 "$log" | LC_ALL=C tr '\r' '\n' | final_lines | tail -n 1 | LC_ALL=C sed 's/^ *//'; }

end_progress() {
  kill "$progress" 2>/dev/null
  wait "$progress" 2>/dev/null
  printf %s "$erase"
}

# sudo turns the terminal's echo off while it prompts.
is_asking_for_password() { stty -a <&4 2>/dev/null | grep -Eq '(^| )-echo( |$)'; }

# Leaves the text that a terminal would show in the end: no progress bars, escape sequences or blank lines.
final_lines() {
  return=$(printf '\r') escape=$(printf '\033')
  LC_ALL=C sed -e "s/$escape\[[0-9;?]*[A-Za-z]//g" -e "s/$return*\$//" -e "s/.*$return//" \
    -e 's/[[:cntrl:]]/ /g' -e 's/ *$//' -e '/^$/d'
}
