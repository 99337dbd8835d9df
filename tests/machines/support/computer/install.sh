#!/bin/sh
# Makes the folder `root`: a copy of $SYSTEM, with a student who has a clone of $SOURCE, and sudo if $SUDO is set.
# $TOOLCHAIN is installed for a real build; otherwise, stand-ins provide $PROGRAM and the machines' $IMAGE.
# With an $ENGINE, the computer has neither apt nor Rust, and /srv/base.tar is an image of $BASE with Rust.
set -eu
clone=root/home/student/quorate

trust_local_certificates() {
  cp -r /usr/local/share/ca-certificates "$1/usr/local/share"
  chroot "$1" update-ca-certificates >/dev/null
}

install_rust() {
  if [ -n "${TOOLCHAIN:-}" ]; then
    cp -r "$TOOLCHAIN/bin" "$TOOLCHAIN/lib" "$1/usr/local"
    return
  fi
  cat >"$1/usr/local/bin/cargo" <<'END'
#!/bin/sh
[ "$1" != --version ] || exec echo cargo 1.999.0
exec install -D .prebuilt/quorate "${CARGO_TARGET_DIR:-target}/debug/quorate"
END
  chmod 755 "$1/usr/local/bin/cargo"
}

cp -a "$SYSTEM" root
echo laptop >root/etc/hostname
echo '127.0.0.1 localhost laptop' >root/etc/hosts
# The forwarder of both QEMU and slirp4netns.
echo 'nameserver 10.0.2.3' >root/etc/resolv.conf
openssl rand -hex 16 >root/etc/machine-id
chroot root useradd --uid 1234 --create-home --shell /bin/bash student
[ -z "$SUDO" ] || echo 'student ALL=(ALL) NOPASSWD: ALL' >root/etc/sudoers.d/student

mkdir $clone
tar -C "$SOURCE" --exclude=./.git --exclude=./target --exclude-caches-all --mode=a+rX -c . | tar -C $clone -x
if [ -n "${TOOLCHAIN:-}" ]; then
  trust_local_certificates root
else
  echo '#!/bin/sh' >$clone/scripts/packages
  # shellcheck disable=SC2016 # the stand-in expands it
  echo 'cp -a .prebuilt/image "$1"' >$clone/src/runtime/practice/image/bootstrap.sh
  install -D --strip "$PROGRAM" $clone/.prebuilt/quorate
fi
chown -R 1234:1234 $clone
[ -z "${IMAGE:-}" ] || cp -aH "$IMAGE" $clone/.prebuilt/image

if [ -z "$ENGINE" ]; then
  install_rust root
  exit
fi
rm root/usr/bin/apt root/usr/bin/apt-get
# A test's computer may have no cgroup controllers, and a low limit on open files.
mkdir -p root/etc/containers
cat >root/etc/containers/containers.conf <<'END'
[containers]
pids_limit = 0
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
pull_policy = "never"
END
cp -a "$BASE" base
install_rust base
[ -z "${TOOLCHAIN:-}" ] || trust_local_certificates base
tar -C base --exclude='./usr/share/doc' --exclude='./usr/share/locale' --exclude='./usr/bin/podman*' -cf root/srv/base.tar .
rm -r base
