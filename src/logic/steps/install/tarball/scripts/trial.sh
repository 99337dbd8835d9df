[ -d "$new" ] || exit 0
trap 'rm -rf "$new"' EXIT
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
      -o Acquire::http::Timeout=10 -o Acquire::https::Timeout=10 \
      ${apt_logins:+-o "Dir::Etc::netrc=$apt_logins"} download-file "$1" "$2" 2>&1 >/dev/null
  ) && return
  [ $? != 124 ] || { said="cannot download $1: no answer"; return 124; }
  retry_without_apt "$1" "$2"
}
fetch() {
  if [ -x "$apt_helper" ]; then fetch_with_apt "$1" "$2"; else fetch_directly "$1" "$2" timeout 20; fi && return
  [ $? != 124 ] || [ "$2" != "$file" ] || exit 0
  refuse "$said" "$cannot_download"
}
# A minimal Debian has no CA bundle, and its apt may offer none.
if [ "${url%%:*}" = https ] && [ -z "${keeps_ca_bundle:-}" ] && [ ! -s /etc/ssl/certs/ca-certificates.crt ]; then
  echo "cannot download $url: ca-certificates is not installed"
  if apt-cache -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache= policy ca-certificates 2>/dev/null |
    grep -q 'Candidate: [0-9]'; then
    exit "$can_install_ca_bundle"
  fi
  exit "$cannot_download"
fi
[ -z "$apt_logins" ] || write_apt_logins
fetch_checksum
