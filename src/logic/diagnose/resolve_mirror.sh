# shellcheck disable=SC2016 # apt expands it
host=$(apt-get indextargets --format '$(URI)' 2>/dev/null |
  sed -n 's|^https*://\([^/:]*\).*|\1|p' | head -n 1)
case $host in *[!0-9.]*) ;; *) exit 0 ;; esac
if timeout 5 getent ahosts "$host" >/dev/null; then echo "resolves $host"; else echo "unknown $host"; fi
