# Prints "caller ADDRESS": where this SSH connection comes from. sudo drops SSH_CONNECTION, but a parent
# process still has it.
pid=$$
while [ "${pid:-0}" -gt 1 ]; do
  caller=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^SSH_CONNECTION=\([^ ]*\) .*/\1/p')
  [ -z "$caller" ] || { echo "caller $caller"; break; }
  pid=$(sed -n 's/^PPid:[[:space:]]*//p' "/proc/$pid/status")
done 2>/dev/null
