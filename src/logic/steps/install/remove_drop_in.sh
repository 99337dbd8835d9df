remove_drop_in() {
  remove_generated "$drop_in" "$drop_in_sha256"
  [ ! -d "${drop_in%/*}" ] || rmdir --ignore-fail-on-non-empty "${drop_in%/*}"
  systemctl daemon-reload
}
