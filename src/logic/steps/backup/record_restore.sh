record_restore() {
  mkdir -p "$state"
  printf '%s\n' "$record" >"$state/restored.new"
  put_in_place "$state/restored.new" "$state/restored"
}
