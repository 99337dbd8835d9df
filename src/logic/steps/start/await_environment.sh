read_unit
while [ -e "/proc/$MainPID/exe" ] && ! grep -q . "/proc/$MainPID/environ"; do sleep 0.02; done
