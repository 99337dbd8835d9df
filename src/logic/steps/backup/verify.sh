# A snapshot is the database, followed by its SHA-256.
checksum_in() { tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n'; }
matches_checksum() { [ "$(head -c -32 "$1" | nice sha256sum | cut -c 1-64)" = "$(checksum_in "$1")" ]; }

# is_intact FILE: hashes a file once after each boot, and again whenever it has changed.
verdicts=/run/quorate-backups
is_intact() (
  stamp=$(stat -L -c '%i %s %z' "$1" 2>/dev/null) || exit 1
  verdict=$verdicts/${1##*/}
  case $(cat "$verdict" 2>/dev/null) in
    "intact $stamp") exit 0 ;;
    "damaged $stamp") exit 1 ;;
  esac
  result=intact
  error=$(matches_checksum "$1" 2>&1) || result=damaged
  # A read error may pass, so it is not remembered.
  [ -z "$error" ] || exit 1
  { mkdir -p "$verdicts" && echo "$result $stamp" >"$verdict"; } 2>/dev/null
  [ $result = intact ]
)

# is_doubted FILE: whether its note keeps a backup from counting as good.
is_doubted() { grep -qsx 'disputed\|no-quorum' "$1.note"; }
