install() { apt_install --no-download --no-install-recommends --no-remove "$@" 3>&1; }
would=$(install --simulate 2>&1)
status=$?
more=$(printf '%s\n' "$would" | sed -n 's/^Inst \([^ ]*\).*/\1/p
  s/.*Depends: \([^ ]*\).* but .*/\1/p' | grep -vxE "$packages" | sort -u | tr '\n' ' ')
[ -z "$more" ] || { echo "E: not here, and no part of what is taken: $more(nothing was changed)"; exit 1; }
[ "$status" -eq 0 ] || { printf '%s\n' "$would"; exit 1; }
install
