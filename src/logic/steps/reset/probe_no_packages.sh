for p; do
  [ "$(dpkg-query -W -f '${db:Status-Status}' "$p" 2>/dev/null)" != installed ] ||
    { echo "package $p is installed"; exit 1; }
done
