mkdir -p "${note%/*}" && echo "$departure" >"${note%/*}/leaving.new" &&
  put_in_place "${note%/*}/leaving.new" "$note" || exit 1
