# read_settings FILE [NAME-PATTERN]: prints its ETCD_ settings as systemd parses them.
read_settings() {
  awk -v names="${2:-ETCD_[A-Z0-9_]+}" '
    { sub(/\r$/, ""); line = more $0; more = "" }
    sub(/\\$/, "", line) { more = line; next }
    line ~ ("^[ \t]*" names "[ \t]*=") {
      at = index(line, "=")
      key = substr(line, 1, at - 1); gsub(/[ \t]/, "", key)
      value = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", value)
      if (value ~ /^".*"$/ || value ~ /^\047.*\047$/) value = substr(value, 2, length(value) - 2)
      set[key] = value
    }
    END { for (key in set) print key "=" set[key] }' "$1"
}
