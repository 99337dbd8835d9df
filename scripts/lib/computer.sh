# shellcheck shell=sh
# What this computer has, and what its user may do. The scripts source this in the top folder.
has() { command -v "$1" >/dev/null; }
can_sudo() { sh src/runtime/practice/mode/can_sudo.sh; }
can_install_packages() { has apt-get && { [ "$(id -u)" = 0 ] || can_sudo; }; }
