case $(stat -c %a "$file" 2>/dev/null) in *[1-7]) mistake "anyone can read the key: mode $(stat -c %a "$file")" ;; esac
probe || exit 1
