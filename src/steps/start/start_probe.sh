@READ_UNIT@
[ "$ActiveState" != failed ] || { echo 'etcd has failed'; exit 1; }
case $ActiveState in active|activating) ;; *) echo "etcd is $ActiveState"; exit 1 ;; esac
[ -e "/proc/$MainPID/environ" ] || { echo 'etcd is not running'; exit 1; }
@CHECK_EXECUTABLE@
tr '\0' '\n' <"/proc/$MainPID/environ" | @COMPARE_SETTINGS@
[ $? -eq 0 ] || exit 1
@CHECK_REMOVED_SETTINGS@
# When it was started: in ticks after the boot, which is known to the second.
start=$(awk '/^btime / { boot = $2 }
  FILENAME != "/proc/stat" { sub(/.*\) /, ""); print boot + 1 + int($20 / 100) }' \
  /proc/stat "/proc/$MainPID/stat")
@CHECK_CAS@
@CHECK_RESTARTED@
