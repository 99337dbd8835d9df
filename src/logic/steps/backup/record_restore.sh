record_restore() {
  mkdir -p "$state"
  printf '%s\n' "$record" >"$state/restored.new"
  sync "$state/restored.new"
  mv -f "$state/restored.new" "$state/restored"
  sync "$state"
}
