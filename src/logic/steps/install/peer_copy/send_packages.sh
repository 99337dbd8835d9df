dir=$(mktemp -d /var/tmp/quorate-lend.XXXXXX) && cd "$dir" || exit 1
trap 'rm -rf "$dir"' EXIT
trap 'exit 1' HUP INT PIPE TERM
give() {
  deb=/var/cache/apt/archives/$2
  echo "$3  $deb" | sha256sum -c --status 2>/dev/null || {
    apt-get download -q "$1" >&2 || exit 1
    deb=$(ls "$dir"/*.deb)
  }
  echo "$3  $deb" | sha256sum -c --quiet >&2 || exit 1
  base64 -w 4000 "$deb"
  rm -f "$dir"/*.deb
  echo .
}
