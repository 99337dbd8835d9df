has_localhost() {
  grep -qsE '^[^#]*[[:space:]]localhost([[:space:]#]|$)' /etc/hosts || timeout 2 getent ahosts localhost >/dev/null
}
