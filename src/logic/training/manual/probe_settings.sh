refuse_directory "$target"
typed=$file
case $file in
  "$target") ;;
  "$starter") sudo='' typed=$name ;;
  *) mistake "Your settings are in $file, but etcd reads only $target." "mv $file $target" ;;
esac
if [ -e "$file" ] && [ -z "$blanks" ]; then
  if ! said=$(read_settings "$file" | compare_settings 'is:        ') && [ -e "$file" ]; then
    first=$(printf '%s\n' "$said" | sed -n 's/^is: *\([A-Z0-9_]*\)=.*/\1/p' | head -n 1)
    number=$(grep -n "^[[:space:]]*${first}[[:space:]]*=" "$file" | tail -n 1 | cut -d : -f 1)
    case $(read_settings "$file" | sed -n "s/^$first=//p") in
      \"*\"* | \'*\'*) ;;
      [\"\']*) echo '[note] The closing quote is missing.' ;;
      *[\"\']) echo '[note] The opening quote is missing.' ;;
      *://:*) echo '[note] The variable was empty. Set INTERNAL_IP in this shell, and write the file again.' ;;
    esac
    # One of these may be a missing setting, misspelled.
    awk -F= '{ gsub(/[ \t]/, "", $1) }
      NR == FNR { known[$1]; next }
      NF > 1 && $1 ~ /^[A-Za-z0-9_-]+$/ && !($1 in known) { print "[other] " $1, FNR }' - "$file" <<WANTED
$wanted
WANTED
    mistake "$file has wrong lines
$said
[line] $first $number" "$editor $typed"
  fi
  echo "$file is right, but not in place"
elif [ "$file" = "$target" ]; then
  echo "$target still has blanks"
else
  echo "$target is not written yet"
fi
exit 1
