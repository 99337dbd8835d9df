if has_pem "$file"; then
  # quorate replaces such a copy with its own form of the file.
  [ "$(sha256sum <"$file")" = "$sha256  -" ] || exit 0
elif [ "$source" != "$name" ] && [ -d "${file%/*}" ] && [ ! -d "$file" ]; then
  copy="install -m $mode $source ${file%/*}/"
  [ ! -e "$file" ] || mistake "This cluster uses another $name than yours: ~/$source" "$copy"
  echo "$file does not exist"
  echo "[command] $sudo$copy"
  exit 1
fi
