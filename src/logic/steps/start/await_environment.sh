read_unit
# After five seconds, the probe that follows reports what is missing.
for _ in $(seq 250); do
  if [ ! -e "/proc/$MainPID/exe" ] || grep -q . "/proc/$MainPID/environ"; then break; fi
  sleep 0.02
done
