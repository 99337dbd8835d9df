# The first backup's path in the standard input.
first_backup() { grep -o '[^ ]*\.db' | head -n 1 | grep .; }

# unconfirmed ARGUMENT…: quorate, with a user who reads the plan and does not agree.
unconfirmed() { "$PROGRAM" "$@" --plain; }

# The number of the member that `backup` asks first, while all have the same data.
first_source() { quorate backup icc-etcd/ --into probe | sed -n 's/.* from icc-etcd-\([0-9]\),.*/\1/p' | grep .; }

# on_with_functions NUMBER SCRIPT
on_with_functions() { { cat "$ROOT/tests/advice/node.sh" "$ROOT/tests/advice/backup/node.sh"; echo "$2"; } | on "$1" sh -le; }

# Fails unless each of 20 backups is confirmed by a majority.
back_up_20_times() {
  for _ in $(seq 20); do quorate backup icc-etcd/ --json | grep '"agreement": "agrees"'; done
}
