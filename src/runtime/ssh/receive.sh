{
export LC_ALL=C; umask 077
say() { printf '@MARK@ %s\n' "$*"; }
say ready; say >&2
IFS= read -r to && read -r bytes || exit
folder=${to%/*} part=$to.part
mkdir -p "$folder" || exit
# Others must not be able to put another file in its place.
if [ -n "$(find -H "$folder" -maxdepth 0 \( ! -user 0 -o -perm /022 \))" ]; then
  echo "others than root can write to $folder" >&2
  exit 1
fi
[ ! -e "$to" ] || mv -f "$to" "$part" || exit
# A lost connection may still write to the file that it left: what it sent continues in a copy.
if [ -e "$part" ]; then
  cp "$part" "$part.copy" && mv -f "$part.copy" "$part" || exit
  say "$(stat -c %s "$part")" "$(sha256sum <"$part")"
else
  say 0
fi
read -r from || exit
[ "$from" -gt 0 ] || rm -f "$part"
# A disk that is full gets its space back.
cat >>"$part" || { rm -f "$part"; exit 1; }
[ "$(stat -c %s "$part")" = "$bytes" ] && mv -f "$part" "$to" && say whole
exit
}
