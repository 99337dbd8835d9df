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

# Lets the wizard log in without a question.
use_default_key() {
  mkdir -m 700 .ssh
  cp "$LAB/id_ed25519" "$LAB/known_hosts" .ssh
  echo 'User root' >.ssh/config
}
