
# with_secrets: copies its input, and replaces each <secret FLAG> with that setting's value in the cluster file.
with_secrets() {
  FILE=$cluster_file awk -v flags="$secret_flags" -v quotes="[\"']" '
    BEGIN {
      count = split(flags, flag, " ")
      while ((getline line <ENVIRON["FILE"]) > 0) {
        names = tolower(line)
        gsub(/_/, "-", names)
        for (i = 1; i <= count; i++) {
          if (!match(names, "^[^#]*" flag[i] quotes "?[ \t]*=[ \t]*")) continue
          text = substr(line, RLENGTH + 1)
          if (sub("^" quotes "+", "", text)) sub(quotes ".*", "", text); else sub(/[ \t\r#,}].*/, "", text)
          value[i] = text
        }
      }
      for (i = 1; i <= count; i++)
        if (value[i] == "" || value[i] ~ /[\\$`]/) {
          print ENVIRON["FILE"] " has no plain value for " flag[i] | "cat >&2"
          # The node must not take an empty script for a finished one.
          print "exit 1"
          exit 1
        }
    }
    {
      for (i = 1; i <= count; i++)
        if (at = index($0, mark = "<secret " flag[i] ">")) $0 = substr($0, 1, at - 1) value[i] substr($0, at + length(mark))
      print
    }'
}
with_secrets </dev/null >/dev/null || exit 1
filter=with_secrets
