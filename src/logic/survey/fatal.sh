# fatal: prints the line of etcd's log, on standard input, that says why etcd ended.
fatal() {
  awk '
    /\(code=|Failed with result|\.service: / { next }
    !line && /^panic: |^fatal error: |"level":"(fatal|panic)"| C \| |verify(ing)? flags|^flag provided|^invalid .*value/ {
      line = $0; at = NR
    }
    # A crash inside bbolt, the library that reads the database.
    line && NR < at + 20 && /^[^ ]*\/bbolt[.\/]/ && line !~ /memory/ { prefix = "the database cannot be read: " }
    END { if (line) print prefix substr(line, 1, 3000) }'
}

# why_ended UNIT INVOCATION_ID: the same for one start. Before 3.5, only its priority marks the line.
why_ended() {
  timeout 3 journalctl --sync 2>/dev/null
  start_log "$@" -n 2000 | fatal | grep . || start_log "$@" -p crit -n 1
}
