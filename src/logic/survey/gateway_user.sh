# Prints the first certificate in a file, and never a key.
print_leaf() { sed -n '/-BEGIN CERTIFICATE/,/-END CERTIFICATE/{p;/-END/q;}' "$1"; }

print_leaf "$cert"
# The gateway keeps its connection, so it may still use a certificate that was moved aside since etcd started.
start=$(started_at "$pid")
for former in "$cert".*; do
  [ ! -f "$former" ] || [ "$(stat -c %Z "$former")" -lt "$start" ] || print_leaf "$former"
done
