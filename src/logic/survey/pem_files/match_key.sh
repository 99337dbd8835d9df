# Each argument is a part of a public key, in hex. Prints those that belong to the private key in $file.
# An RSA or EC key contains its public key, so this works without openssl. No part of the file is printed.
pem() { head -c "$max_bytes" "$file" | tr -d '\r' | sed -n '/^-----BEGIN .*PRIVATE KEY-/,/^-----END /p'; }
if pem | grep -q 'ENCRYPTED'; then echo encrypted; exit 0; fi
hex=$({
  pem | grep -v '^-' | base64 -d
  pem | openssl pkey -passin pass: -pubout -outform der
} 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
for part; do
  case $hex in *"$part"*) echo "$part" ;; esac
done
# A key of up to 100 bytes, such as one for Ed25519, has no room for its public key.
[ "${#hex}" -gt 200 ] || command -v openssl >/dev/null || echo unknown
