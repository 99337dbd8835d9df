
# after_command: prints the value of `after` in the cluster file, which is any kind of TOML string, or
# the content of `after_file`.
after_command() {
  awk -v single="'" -v is_after_file="$is_after_file" '
    BEGIN { found = is_after_file != "" }
    { sub(/\r$/, "") }
    !found && !/^[ \t]*#/ && match($0, "(^|[ \t{,.])[\"" single "]?after[\"" single "]?[ \t]*=[ \t]*") {
      found = 1
      $0 = substr($0, RSTART + RLENGTH)
    }
    found { text = text $0 "\n" }
    END {
      escaped["n"] = "\n"; escaped["t"] = "\t"; escaped["r"] = "\r"
      quote = substr(text, 1, 1)
      end = substr(text, 1, 3) == quote quote quote ? quote quote quote : quote
      if (is_after_file != "") { value = text; text = "" }
      for (at = length(end) + 1; at <= length(text); at++) {
        # Quotes may come right before the three that end a string.
        if (substr(text, at, length(end)) == end && (end == quote || substr(text, at + 3, 1) != quote)) break
        char = substr(text, at, 1)
        if (char == "\\" && quote != single) {
          if (match(substr(text, at + 1), /^[ \t\n]+/)) { at += RLENGTH; continue }
          char = substr(text, ++at, 1)
          if (char in escaped) char = escaped[char]
        }
        value = value char
      }
      sub(/^[ \t\n]+/, "", value); sub(/[ \t\n]+$/, "", value)
      printf "%s", value
    }' <"$after_source"
}
# macOS has only shasum.
case $(after_command | if command -v sha256sum >/dev/null; then sha256sum; else shasum -a 256; fi) in
  "$after_sha256"*) ;;
  *) echo "the backup command in $after_source has changed since this script was created, or has a Unicode escape" >&2; exit 1 ;;
esac
