# The first backup's path in the standard input.
first_backup() { grep -o '[^ ]*\.db' | head -n 1 | grep .; }

# unconfirmed ARGUMENT…: quorate, with a user who reads the plan and does not agree.
unconfirmed() { "$PROGRAM" "$@" --plain; }
