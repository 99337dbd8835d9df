# mistake TEXT [COMMAND]: fails because the task was done wrong. COMMAND corrects that.
mistake() {
  echo "$1"
  [ -z "${2-}" ] || echo "[command] $2"
  echo '[mistake]'
  exit 1
}
