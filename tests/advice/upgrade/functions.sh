# The text in quotes that follows `version = ` in the advice.
advised_version() { printf '%s\n' "$ADVICE" | sed -n 's/.*version = "\([^"]*\)".*/\1/p' | grep .; }

# upgrade_package NUMBER: installs etcd's package from Debian 13, as an upgrade of the distribution does.
upgrade_package() {
  [ -e trixie.tar ] || mmdebstrap --quiet --variant=extract --include=etcd-server,etcd-client --skip=essential/unlink \
    --extract-hook="cd \"\$1\"/var/cache/apt/archives && tar -cf '$PWD/trixie.tar' etcd-*.deb" trixie /dev/null
  on "$1" 'tar -x && dpkg --force-confold -i etcd-*.deb' <trixie.tar
}

# The number of the only saved plan.
saved_plan() { basename icc-etcd/plan-*.txt .txt | cut -d - -f 2-; }
