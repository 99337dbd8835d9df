#!/bin/sh
# Makes the Debian that practice machines start from: `bootstrap.sh ROOT CODENAME`, as root. Also
# fetches etcd and openssl for the machines' own package source, so that later no network is needed.
# The program runs this text; scripts/try runs the file while the program is still being compiled.
set -eu
root=$1 release=$2
repo=srv/quorate/repo
# The one package `etcd` was split in 3.4.23-2.
case $release in
  bullseye) etcd=etcd ;;
  *) etcd='etcd-server etcd-client' ;;
esac

# In a namespace of its own that ends with its parent: even kill -9 leaves no dpkg running and no
# /proc mounted in the image.
exec setpriv --pdeathsig KILL unshare --pid --fork --kill-child --mount-proc \
  mmdebstrap --verbose --variant=minbase \
  --include=systemd,systemd-sysv,dbus,openssh-server,sudo,iproute2,procps,e2fsprogs,nano,vim-tiny,less \
  --customize-hook="mkdir -p \"\$1/$repo/partial\"" \
  --customize-hook="chroot \"\$1\" apt-get -q -y --no-install-recommends --download-only \
    -o Dir::Cache::archives=/$repo install $etcd openssl >&2" \
  "$release" "$root"
