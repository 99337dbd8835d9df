# shellcheck disable=SC3067 # every sh has -O
runs_as_root() { [ -O /proc/1 ]; }
