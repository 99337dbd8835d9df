# started_at PID: prints the second after the process started. The kernel counts ticks since the boot.
started_at() {
  awk '/^btime / { boot = $2 }
    FILENAME != "/proc/stat" { sub(/.*\) /, ""); print boot + 1 + int($20 / 100) }' /proc/stat "/proc/$1/stat"
}
