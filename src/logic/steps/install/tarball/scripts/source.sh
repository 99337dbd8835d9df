arch=$(uname -m)
case $arch in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; esac
url=$(printf '%s\n' "$source" | sed "s/{arch}/$arch/g")
file=$new/${url##*/}
# apt's downloader exists on every Debian and Ubuntu system, and uses apt's proxy settings.
apt_helper=/usr/lib/apt/apt-helper
url_login='' apt_logins=''

# fetch_directly URL FILE [PREFIX…]: with curl or wget. After a failure, $said has the reason.
fetch_directly() {
  from=$1 to=$2
  shift 2
  request=${from%%://*}://$url_login${from#*://}
  if command -v curl >/dev/null; then
    set -- "$@" curl -fsSLg --connect-timeout 10 -y 30 -K -
    request="url = $request"
  elif command -v wget >/dev/null; then
    set -- "$@" wget -nv -t 1 -T 30 -O - -i -
  else
    said="cannot download $from: neither curl nor wget is installed"
    return 1
  fi
  # The shell opens the file, because AppArmor or a snap can confine curl to a few folders.
  said=$(ulimit -f 2097152; printf '%s\n' "$request" | "$@" 2>&1 >"$to") && return
  status=$?
  case $said in *'Authentication Failed'*) said='ERROR 401' ;; esac
  said=$(echo "$said" | sed -En 's/^curl: \([0-9]+\) (The requested URL returned error: )?//p; s/.*(ERROR|failed:|^wget:) //p')
  said="cannot download $from: $(echo "${said:-no answer}" | head -n 1)"
  return $status
}

# retry_without_apt URL FILE: before 2.1.15, apt encodes the target of a redirect again, which
# breaks GitHub's signed URLs. Otherwise, reduces apt's output in $said to the reason.
retry_without_apt() {
  case $said in *' 40'[013]' '*)
    dpkg --compare-versions "$(dpkg-query -W -f '${Version}' apt)" lt 2.1.15 && (fetch_directly "$1" "$2") && return ;;
  esac
  said=$(echo "$said" | sed -n 's/^E: *//; s/^Failed to fetch [^ ]* *//p' | head -n 1)
  said="cannot download $1: ${said:-no answer}"
  return 1
}

# Sets $wanted to the archive's checksum.
fetch_checksum() {
  fetch "${url%/*}/SHA256SUMS" "$new/SHA256SUMS"
  wanted=$(awk -v name="${url##*/}" '{ sub(/^\*/, "", $2) } $2 == name { print $1; exit }' "$new/SHA256SUMS")
  [ -n "$wanted" ] || refuse "SHA256SUMS in ${url%/*} does not have ${url##*/}"
}
