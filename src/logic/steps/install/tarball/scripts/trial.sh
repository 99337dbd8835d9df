[ -d "$new" ] || exit 0
trap 'rm -rf "$new"' EXIT
# The installation begins with ca-certificates, where they are missing.
case $url in https:*) [ -n "${keeps_ca_bundle:-}" ] || [ -s /etc/ssl/certs/ca-certificates.crt ] || exit 0 ;; esac
# refuse MESSAGE [STATUS]
refuse() {
  case $1 in *'Permission denied'* | *'No space left'*) exit 0 ;; esac
  echo "$1"
  exit "${2:-1}"
}
fetch_with_apt() {
  said=$(
    ulimit -f 2097152
    exec timeout 20 "$apt_helper" -o APT::Sandbox::User=root -o Acquire::Retries=0 \
      -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10 download-file "$1" "$2" 2>&1 >/dev/null
  ) && return
  [ $? != 124 ] || { said="cannot download $1: no answer"; return 124; }
  retry_without_apt "$1" "$2"
}
fetch() {
  if [ -x "$apt_helper" ]; then fetch_with_apt "$1" "$2"; else fetch_directly "$1" "$2" timeout 20; fi && return
  [ $? != 124 ] || [ "$2" != "$file" ] || exit 0
  refuse "$said" "$cannot_download"
}
fetch_checksum
