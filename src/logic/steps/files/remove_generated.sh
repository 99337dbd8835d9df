# remove_generated FILE SHA256: a file that was edited is moved aside instead.
remove_generated() {
  if [ -f "$1" ] && [ "$(sha256sum <"$1")" = "$2  -" ]; then rm "$1"; fi
  [ ! -e "$1" ] || mv -nT "$1" "$1.$(date -u +%Y%m%dT%H%M%SZ)"
}
