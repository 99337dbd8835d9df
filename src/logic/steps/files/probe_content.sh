[ -f "$file" ] || { echo "$file does not exist"; exit 1; }
sum=$(sha256sum <"$file")
[ "${sum%% *}" = "$sha256" ] || { echo "$file has different content"; exit 1; }
