//! The texts that bring a release to a node: downloaded there, or sent from this computer.

use super::{NEW, ROOT, archive};
use crate::{
    cluster::{Digest, EtcdVersion},
    steps::task::{move_aside, script::fill},
};

/// Where upstream has its releases.
pub(super) const UPSTREAM: &str = "https://github.com/etcd-io/etcd/releases/download/v{version}";
/// In a folder that quorate made: the archive's name and SHA-256.
pub(super) const MARK: &str = ".quorate";

/// The address of an archive; `$arch` in it is the shell's. A source that names no archive is the
/// folder of one.
pub(super) fn url(source: &str, version: EtcdVersion) -> String {
    let filled = source.replace("{version}", &version.to_string()).replace("{arch}", "$arch");
    if filled.ends_with(".tar.gz") {
        return filled;
    }
    format!("{}/{}", filled.trim_end_matches('/'), archive(version, "$arch"))
}

/// Nothing half done stays, whatever is wrong.
const REFUSE: &str = r#"refuse() {
  rm -rf "$new"
  rmdir --ignore-fail-on-non-empty /opt/etcd
  echo "$*"
  exit 1
}
"#;

/// The archive's address on this machine, and where it comes to.
fn address(url: &str, new: &str) -> String {
    format!(
        r#"arch=$(uname -m)
case $arch in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; esac
url="{url}"
new={new}
file=$new/${{url##*/}}
"#
    )
}

/// apt's own downloader is on every Debian and Ubuntu, and knows the proxy.
const HELPER: &str = "/usr/lib/apt/apt-helper -o APT::Sandbox::User=root";
/// What went wrong with `$1`, of all that apt said.
const SAID: &str = r#"said=$(echo "$said" | sed -n 's/^E: *//; s/^Failed to fetch [^ ]* *//p' | head -n 1)
  said="cannot download $1: ${said:-no answer}""#;
/// The checksum that the archive must have.
const WANTED: &str = r#"fetch "${url%/*}/SHA256SUMS" $new/SHA256SUMS
wanted=$(awk -v name="${url##*/}" '{ sub(/^\*/, "", $2) } $2 == name { print $1; exit }' $new/SHA256SUMS)
[ -n "$wanted" ] || refuse "SHA256SUMS in ${url%/*} does not have ${url##*/}"
"#;

/// Whether the machine can get the release; with `whole`, also whether the archive is the right one.
/// What it downloads goes into a folder that is deleted at once. A slow line proves nothing.
pub(super) fn trial(url: &str, version: EtcdVersion, whole: bool) -> String {
    let archive = if whole {
        format!("fetch \"$url\" \"$file\"\n{}", verified(version))
    } else {
        String::new()
    };
    fill(
        include_str!("scripts/trial.sh"),
        &[
            ("VARIABLES", &address(url, "$(mktemp -d -p /var/tmp)")),
            ("APT_HELPER", &HELPER),
            ("EXTRACT_ERROR", &SAID),
            ("FETCH_CHECKSUM", &WANTED),
            ("CHECK_ARCHIVE", &archive),
        ],
    )
}

/// Downloads the archive, verifies and unpacks it. The downloader can resume, reports its progress on
/// fd 3, and stops at 1 GB.
pub(super) fn downloaded(url: &str, version: EtcdVersion) -> String {
    fill(
        include_str!("scripts/download.sh"),
        &[
            ("VARIABLES", &address(url, NEW)),
            ("DEFINE_REFUSE", &REFUSE),
            ("APT_HELPER", &HELPER),
            ("EXTRACT_ERROR", &SAID),
            ("ROOT", &ROOT),
            ("FETCH_CHECKSUM", &WANTED),
            ("UNPACK", &unpacked(version)),
        ],
    )
}

/// Verifies and unpacks an archive that this computer has put there.
pub(super) fn sent(file: &str, digest: &Digest, version: EtcdVersion) -> String {
    format!(
        "new={NEW}\nfile={file}\nwanted={digest}\n{REFUSE}install -d -m 0755 {ROOT}\n{}",
        unpacked(version)
    )
}

/// Unpacks the archive, if it is the right one. Its etcd is started once, which tells a wrong version or
/// architecture.
fn verified(version: EtcdVersion) -> String {
    fill(include_str!("scripts/verify.sh"), &[("VERSION", &version)])
}

/// The folder appears whole.
fn unpacked(version: EtcdVersion) -> String {
    let dir = format!("{ROOT}/{version}");
    format!(
        r#"{verified}set -e
echo "$wanted  ${{file##*/}}" >$new/etcd/{MARK}
sync $new/etcd/etcd*
{aside}mv -T $new/etcd {dir}
rm -r $new
"#,
        verified = verified(version),
        aside = move_aside::take_away(&dir),
    )
}

#[cfg(test)]
mod tests;
