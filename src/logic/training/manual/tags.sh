# mistake TEXT [COMMAND]: fails because the task was done wrong. COMMAND corrects that.
mistake() {
  echo "$1"
  [ -z "${2-}" ] || echo "[command] $sudo$2"
  echo '[mistake]'
  exit 1
}
refuse_file() { [ ! -f "$1" ] || mistake "$1 is a file. Remove it. It has to be a directory." "rm $1"; }
refuse_directory() { [ ! -d "$1" ] || mistake "$1 is a directory. Rename it. It has to be a file." "mv $1 $1.old"; }
