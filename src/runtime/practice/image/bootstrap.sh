#!/bin/sh
# Makes the Debian that practice machines start from: `bootstrap.sh ROOT CODENAME KEYRING`, as root. Also
# fetches etcd and openssl for the machines' own package source, so that later no network is needed.
# The program runs this text; scripts/try runs the file while the program is still being compiled.
# The caller puts it into a PID namespace that ends with the caller: then even kill -9 leaves no dpkg running.
set -eu
umask 022
root=$(realpath "$1") release=$2 keyring=$3
repo=srv/quorate/repo
archive=http://archive.debian.org/debian
local_keyring=/usr/share/keyrings/debian-archive-keyring.gpg
# The one package `etcd` was split in 3.4.23-2.
case $release in
  bullseye) etcd=etcd ;;
  *) etcd='etcd-server etcd-client' ;;
esac

# This fails if the folder exists, so the retry below deletes only what this script has made.
mkdir "$root"

# apt verifies as the user _apt, who may be unable to enter the keyring's folder, or the current one.
keys=$root.keys
trap 'rm -rf "$keys"' EXIT
install -D -m 644 "$keyring" "$keys/quorate.gpg"
# This computer's keys can be older than quorate's, as on Ubuntu 22.04, or newer.
[ ! -e "$local_keyring" ] || install -m 644 "$local_keyring" "$keys/local.gpg"
cd /

# mmdebstrap can tie the sources to this computer's keyring, which overrides --keyring.
edit_sources='s/ \[signed-by=[^]]*\]//'
# Debian 11's support has ended: its security suite has expired, and lists files that are gone.
[ "$release" != bullseye ] || edit_sources="$edit_sources; / bullseye /!d"

# bootstrap [MIRROR]. The mount namespace leaves nothing mounted in the image after a failure.
bootstrap() {
  unshare --mount mmdebstrap --verbose --variant=minbase --keyring="$keys" \
    --include=systemd,systemd-sysv,dbus,openssh-server,sudo,iproute2,procps,e2fsprogs,nano,vim-tiny,less \
    --setup-hook="sed -i '$edit_sources' \"\$1/etc/apt/sources.list\"" \
    --customize-hook="mkdir -p \"\$1/$repo/partial\"" \
    --customize-hook="chroot \"\$1\" apt-get -q -y --no-install-recommends --download-only \
      -o Dir::Cache::archives=/$repo install $etcd openssl >&2" \
    "$release" "$root" "$@"
}

if [ "$release" != bullseye ]; then
  bootstrap
elif ! bootstrap; then
  echo "W: the default mirror did not provide $release; trying Debian's archive" >&2
  rm -rf "$root"
  bootstrap $archive
fi
