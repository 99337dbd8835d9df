# has_pem FILE: whether it has the planned content, apart from line ends and from text around it.
has_pem() {
  [ -f "$1" ] || return 1
  for lines in NF '/^-----BEGIN (CERTIFICATE|.*PRIVATE KEY)-----/, /^-----END/'; do
    [ "$(awk '{ sub(/[ \t\r]+$/, "") } '"$lines" "$1" | sha256sum)" != "$sha256  -" ] || return 0
  done
  return 1
}
# $source is the file to copy, relative to $home. Another file of the same name is the user's own.
name=${file##*/} source=${file##*/}
if [ -e "$home/$name" ] || [ -L "$home/$name" ]; then
  has_pem "$home/$name" || source=quorate-certificates/$name
fi
