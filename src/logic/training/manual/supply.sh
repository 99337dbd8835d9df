# A starter file for an earlier plan may have the user's edits.
if [ -e "$starter" ] && [ -e "$stamp" ] && ! grep -qsx "$sha256" "$stamp"; then
  as_user mv "$starter" "$starter.$(date +%s)"
fi
as_user rm -f "$stamp"
echo "$sha256" | create 022 "$stamp"
[ ! -e "$starter" ] || exit 0
