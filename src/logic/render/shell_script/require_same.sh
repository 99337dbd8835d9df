# require_same FILE SHA256
require_same() {
  [ -e "$1" ] || return 0
  sum=$(sha256sum <"$1")
  [ "${sum%% *}" = "$2" ] || { echo "$1 already exists, with other content"; exit 1; }
}
