rm -f /root/inside /root/me.pem /root/me.key
command -v openssl >/dev/null || { apt-get update && apt-get install -y openssl; } >/dev/null 2>&1 || {
  echo 'these machines cannot install openssl, but new ones can' >&2
  exit 1
}
