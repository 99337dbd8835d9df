# The installation begins with ca-certificates, where they are missing.
case $url in https:*) [ -s /etc/ssl/certs/ca-certificates.crt ] || exit 0 ;; esac
[ -d "$new" ] || exit 0
trap 'rm -rf "$new"' EXIT
refuse() {
  case $* in *'Permission denied'* | *'No space left'*) exit 0 ;; esac
  echo "$*"
  exit 1
}
fetch() {
  said=$(
    ulimit -f 2097152
    exec timeout 20 "$apt_helper" -o APT::Sandbox::User=root -o Acquire::Retries=0 \
      -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10 download-file "$1" "$2" 2>&1 >/dev/null
  ) && return
  [ $? != 124 ] || exit 0
  fetch_without_apt "$1" "$2" || refuse "$said"
}
fetch_checksum
