# Leaves a cluster file with only the first machine.
use_one_machine() {
  remove_member 2
  remove_member 3
}

# unpack_programs NUMBER…: as guides do, into /usr/local/bin.
unpack_programs() {
  for number; do
    cat "$RELEASES"/v3.5.37/*.tar.gz | on "$number" "tar -xzC /usr/local/bin --strip-components 1 --wildcards '*/etcd*'"
  done
}
