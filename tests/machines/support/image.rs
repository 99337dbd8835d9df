//! One Debian image per release, shared by all labs and kept between runs.

use std::{
    fs::{self, File},
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Command,
};

use quorate::{
    cluster::{Digest, Release},
    runtime::practice::{self, Options},
};

const CACHE: &str = "/var/cache/quorate-test";
/// quorate refuses a non-empty folder that lacks this file.
const MARKER: &str = ".quorate-practice";
/// A change to any of these sources makes the cached images obsolete.
const RECIPE: &str = concat!(
    include_str!("../../../src/runtime/practice/image.rs"),
    include_str!("../../../src/runtime/practice/image/bootstrap.sh"),
    include_str!("../../../src/runtime/practice/image/repository.rs"),
    include_str!("../../../src/runtime/practice/image/customize.rs"),
);

/// Copies the image `$1` to `$2`, and installs etcd's packages there without starting or enabling etcd.
const INSTALL_ETCD: &str = r##"set -e
rm -rf "$2.new"
cp -a "$1" "$2.new"
chroot "$2.new" env DEBIAN_FRONTEND=noninteractive sh -ec '
  printf "#!/bin/sh\nexit 101\n" >/usr/sbin/policy-rc.d
  chmod 755 /usr/sbin/policy-rc.d
  apt-get update -q
  apt-get install -q -y etcd-server etcd-client
  systemctl disable etcd
  rm /usr/sbin/policy-rc.d'
mv -T "$2.new" "$2"
"##;

/// Facter must not query any cloud's metadata.
const NO_CLOUD_FACTS: &str = r#"mkdir -p /etc/facter
echo 'facts : { blocklist : ["EC2", "az_metadata", "gce", "cloud"] }' >/etc/facter/facter.conf
"#;
const BECOME_ROCKY: &str = include_str!("rocky_stand_in.sh");

/// A script that copies the image `$1` of release `$3` to `$2`, installs `packages` there, and runs
/// `customize` in it. Machines have no route to Debian's mirror, so mmdebstrap fetches the packages.
fn install(packages: &str, customize: &str) -> String {
    let customize = shlex::try_quote(customize).expect("no NUL");
    format!(
        r#"set -e
rm -rf "$2.new"
cp -a "$1" "$2.new"
mkdir -p "$2.new/srv/debs"
mmdebstrap --variant=extract --include={packages} --skip=essential/unlink \
  --extract-hook="cp \"\$1\"/var/cache/apt/archives/*.deb '$2.new/srv/debs'" "$3" /dev/null
chroot "$2.new" env DEBIAN_FRONTEND=noninteractive sh -ec '
  apt-get install -q -y --no-install-recommends -o Dpkg::Options::=--force-unsafe-io /srv/debs/*.deb
  rm -r /srv/debs'
chroot "$2.new" sh -ec {customize}
mv -T "$2.new" "$2"
"#
    )
}

/// Writes a tar archive `$1` with the packages `$2` of release `$3`, and all that they depend on.
const FETCH_PACKAGES: &str = r#"set -e
mmdebstrap --variant=extract --include="$2" --skip=essential/unlink \
  --extract-hook="tar -cf '$1.new' -C \"\$1\"/var/cache/apt/archives ." "$3" /dev/null
mv "$1.new" "$1"
"#;

const FETCH_ETCD_FOR_ARM64: &str = r#"set -e
mmdebstrap --variant=extract --architectures=arm64 --include=etcd-server --format=tar bookworm "$1.new"
tar -r -f "$1.new" --dereference -C /usr/bin qemu-aarch64-static
mv "$1.new" "$1"
"#;

/// Installs Debian 13 with the packages `$2` into the folder `$1`.
const INSTALL_DEBIAN_13: &str = r#"set -e
rm -rf "$1.new"
mmdebstrap --variant=minbase --dpkgopt=force-unsafe-io --include="$2" trixie "$1.new"
mv -T "$1.new" "$1"
"#;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Content {
    Debian,
    /// Installing the packages on each machine would take most of a prepared cluster's time.
    DebianWithEtcd,
    DebianWithPuppet,
    DebianWithUfw,
    DebianWithFail2ban,
    DebianWithBothFirewalls,
    DebianWithSelinux,
    RockyStandIn,
    Variants,
}

/// Creates a lab's folder with a link to the image, which is built first if necessary.
pub(crate) fn link(release: Release, content: Content, lab_dir: &Path) {
    // Each user has a cache, because quorate refuses a practice folder that another user created.
    let user = std::env::var("SUDO_UID").unwrap_or_else(|_| "0".to_owned());
    let recipe = Digest::of(RECIPE.as_bytes());
    let dir = Path::new(CACHE).join(format!("{release}-{user}-{:.12}", recipe.as_str()));
    let image = Path::new("image").join(release.code_name());

    let _lock = lock(&dir);
    if !dir.join(&image).is_dir() {
        let options = Options { dir: dir.clone(), release: Some(release), ..Options::default() };
        practice::build(&options, &mut |_| ()).expect("an image");
    }
    let base = dir.join(&image);
    let derive = |name: &str, script: &str| {
        let derived = dir.join(format!("with-{name}-{}", Digest::of(script.as_bytes()).short()));
        if !derived.is_dir() {
            let mut sh = Command::new("sh");
            sh.args(["-c", script, "sh"]).args([&base, &derived]).arg(release.code_name());
            let output = sh.output().expect("sh");
            assert!(output.status.success(), "{output:?}");
        }
        derived
    };
    let source = match content {
        Content::Debian => base.clone(),
        Content::DebianWithEtcd => derive("etcd", INSTALL_ETCD),
        Content::DebianWithPuppet => derive("puppet", &install("puppet-agent", NO_CLOUD_FACTS)),
        Content::DebianWithFail2ban => derive(
            "fail2ban",
            &install("fail2ban,python3-systemd,nftables,netbase", "systemctl disable fail2ban"),
        ),
        Content::DebianWithUfw => derive("ufw", &install("ufw", "")),
        Content::DebianWithBothFirewalls => derive(
            "firewalls",
            &install("ufw,firewalld,nftables,netbase", "systemctl disable firewalld"),
        ),
        Content::DebianWithSelinux => derive(
            "selinux",
            &install(
                "linux-image-cloud-amd64,initramfs-tools,udev,selinux-policy-default,auditd",
                "",
            ),
        ),
        Content::Variants => derive("variants", &install("sudo-rs,needrestart,tzdata", "")),
        Content::RockyStandIn => {
            derive("rocky", &install("firewalld,nftables,netbase,gawk,curl", BECOME_ROCKY))
        }
    };
    fs::create_dir_all(lab_dir).expect("the lab's folder");
    fs::copy(dir.join(MARKER), lab_dir.join(MARKER)).expect("the marker");
    fs::create_dir(lab_dir.join("image")).expect("a folder for images");
    symlink(source, lab_dir.join(&image)).expect("a link to the image");
}

/// The files of Debian 13 with these packages, separated by commas. They are installed first if necessary.
pub(crate) fn debian_13(packages: &str) -> PathBuf {
    let root =
        Path::new(CACHE).join(format!("computer-{}", Digest::of(packages.as_bytes()).short()));
    create_once(&root, INSTALL_DEBIAN_13, &[packages]);
    root
}

/// Opens a tar archive with Debian 12's etcd for arm64, its C library, and this computer's emulator.
pub(crate) fn etcd_for_arm64() -> File {
    let archive = Path::new(CACHE).join("etcd-arm64.tar");
    create_once(&archive, FETCH_ETCD_FOR_ARM64, &[]);
    File::open(archive).expect("the archive")
}

/// Opens the one program of this version of uutils, which is compiled first if necessary.
pub(crate) fn uutils(version: &str) -> File {
    let program = Path::new(CACHE).join(format!("uutils-{version}"));
    create_once(&program, include_str!("variant/build_uutils.sh"), &[version, env!("CARGO")]);
    File::open(program).expect("the program")
}

/// Keeps other tests away from an entry of the cache, until the result is dropped.
fn lock(entry: &Path) -> File {
    fs::create_dir_all(CACHE).expect("the image cache");
    let file = File::create(entry.with_extension("lock")).expect("a lock file");
    file.lock().expect("the lock");
    file
}

/// Runs `script` with `path` and `args`, unless `path` exists.
fn create_once(path: &Path, script: &str, args: &[&str]) {
    let _lock = lock(path);
    if !path.exists() {
        let output = Command::new("sh").args(["-c", script, "sh"]).arg(path).args(args).output();
        let output = output.expect("sh");
        assert!(output.status.success(), "{output:?}");
    }
}

/// Opens a tar archive of Debian packages with their dependencies, which is fetched first if necessary.
pub(crate) fn packages(release: Release, names: &[&str]) -> File {
    let archive = Path::new(CACHE).join(format!("{release}-{}.tar", names.join("-")));
    create_once(&archive, FETCH_PACKAGES, &[&names.join(","), release.code_name()]);
    File::open(archive).expect("the packages")
}
