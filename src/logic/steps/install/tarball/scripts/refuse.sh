# refuse MESSAGE: removes partial files, and fails.
refuse() {
  rm -rf "$new"
  rmdir --ignore-fail-on-non-empty "$releases"
  echo "$*"
  exit 1
}
install -d -m 0755 "$releases"
