# Retention deletes only the backups in the ledger. The timer of an earlier version had none.
if [ ! -e "$ledger" ]; then
  mkdir -p "${ledger%/*}"
  if [ -e "$script" ] && ! grep -q '^ledger=' "$script"; then
    for file in "$(sed -n '/^prefix=/{s///p;q;}' "$script")"*_scheduled.db; do
      [ ! -e "$file" ] || echo "- - $file"
    done
  fi | LC_ALL=C sort -r >"$ledger.new" && put_in_place "$ledger.new" "$ledger" || exit 1
fi
