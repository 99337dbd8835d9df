# read_settings FILE [OPTION…]: prints its settings as systemd parses them. The options are prefix=TEXT for the
# start of each line, names=PATTERN and except=PATTERN for other settings than all of etcd's, and comments=PATTERN
# for comments to print too.
read_settings() {
  settings_file=$1
  shift
  awk '
    comments && $0 ~ comments { print }
    { sub(/\r$/, ""); line = more $0; more = "" }
    sub(/\\$/, "", line) { more = line; next }
    line ~ ("^[ \t]*" names "[ \t]*=") {
      at = index(line, "=")
      key = substr(line, 1, at - 1); gsub(/[ \t]/, "", key)
      value = substr(line, at + 1); gsub(/^[ \t]+|[ \t]+$/, "", value)
      if (value ~ /^".*"$/ || value ~ /^\047.*\047$/) value = substr(value, 2, length(value) - 2)
      if (!(key in set) && key !~ except) keys[++count] = key
      set[key] = value
    }
    END { for (i = 1; i <= count; i++) print prefix keys[i] "=" set[keys[i]] }
  ' 'names=ETCD_[A-Z0-9_]+' 'except=^$' "$@" "$settings_file"
}
