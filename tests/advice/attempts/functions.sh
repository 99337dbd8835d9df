# Leaves a cluster file with only the first machine.
use_one_machine() {
  remove_member 2
  remove_member 3
}
