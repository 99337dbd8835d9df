# shellcheck shell=sh
# isolate FOLDER: from here on, quorate and its scripts keep their state in that folder, and do not see the user's.
# tests/shared/isolation.rs explains the variables. `quorate practice` still needs --dir and --subnet.
isolate() {
  export QUORATE_STATE="$1" QUORATE_PRACTICE_DIR="$1/practice" QUORATE_LOG='' QUORATE_NO_MOUSE=''
  export XDG_CACHE_HOME="$1/cache" XDG_DATA_HOME="$1/data" XDG_STATE_HOME="$1/scripts"
}
