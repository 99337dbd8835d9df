# connect HOST PORT: succeeds if the port accepts a TCP connection, and prints the error otherwise.
# shellcheck disable=SC2016 # bash expands them
connect() { timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "$1" "$2" 2>&1; }
