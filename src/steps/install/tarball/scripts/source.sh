arch=$(uname -m)
case $arch in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; esac
url=$(printf '%s\n' "$source" | sed "s/{arch}/$arch/g")
file=$new/${url##*/}
# apt's downloader exists on every Debian and Ubuntu system, and uses apt's proxy settings.
apt_helper=/usr/lib/apt/apt-helper

# fetch_without_apt URL FILE: before 2.1.15, apt encodes the target of a redirect again, which
# breaks GitHub's signed URLs. Otherwise, reduces apt's output in $said to the reason.
fetch_without_apt() {
  case $said in *' 40'[013]' '*)
    dpkg --compare-versions "$(dpkg-query -W -f '${Version}' apt)" lt 2.1.15 &&
      (ulimit -f 2097152; curl -fsSL -y 30 -o "$2" "$1" || wget -q -T 30 -O "$2" "$1") 2>/dev/null && return ;;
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
