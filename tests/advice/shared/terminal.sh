# quorate in tmux, for scripts that type while they run other commands.

terminal() { tmux -S "$HOME/tmux.socket" -f /dev/null -u "$@"; }

# await TEXT [SECONDS]
await() {
  for _ in $(seq $((${2:-30} * 5))); do
    if terminal capture-pane -p | grep -qF -- "$1"; then return; fi
    sleep 0.2
  done
  terminal capture-pane -p
  echo "the screen never showed: $1" >&2
  return 1
}
