# refuse MESSAGE: removes partial files, and fails.
refuse() {
  rm -rf "$new"
  rmdir "$releases" 2>/dev/null
  echo "$*"
  exit 1
}
(umask 022 && install -d -m 0755 "$releases/")
