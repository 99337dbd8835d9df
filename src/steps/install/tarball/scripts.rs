//! Scripts that download, verify and unpack a release archive on a node.

use super::{STAGING_DIR, archive_name};
use crate::{
    cluster::{Digest, EtcdVersion},
    script::{fill, layout::RELEASES_DIR, move_aside},
};

pub(super) const UPSTREAM_URL: &str =
    "https://github.com/etcd-io/etcd/releases/download/v{version}";
/// Marks a directory as created by quorate. Contains the archive's name and SHA-256.
pub(super) const MARKER_FILE: &str = ".quorate";

/// The archive's URL, with `$arch` left for the shell to expand. A source that does not end in
/// `.tar.gz` is treated as a directory.
pub(super) fn url(source: &str, version: EtcdVersion) -> String {
    let filled = source.replace("{version}", &version.to_string()).replace("{arch}", "$arch");
    if filled.ends_with(".tar.gz") {
        return filled;
    }
    format!("{}/{}", filled.trim_end_matches('/'), archive_name(version, "$arch"))
}

/// Defines `refuse MESSAGE`, which removes partial files and fails.
const DEFINE_REFUSE: &str = r#"refuse() {
  rm -rf "$new"
  rmdir --ignore-fail-on-non-empty /opt/etcd
  echo "$*"
  exit 1
}
"#;

/// Sets `$url` for the node's architecture, the staging directory `$new`, and the target `$file`.
fn define_variables(url: &str, staging_dir: &str) -> String {
    format!(
        r#"arch=$(uname -m)
case $arch in x86_64) arch=amd64 ;; aarch64) arch=arm64 ;; esac
url="{url}"
new={staging_dir}
file=$new/${{url##*/}}
"#
    )
}

/// apt's downloader exists on every Debian and Ubuntu system, and uses apt's proxy settings.
const APT_HELPER: &str = "/usr/lib/apt/apt-helper -o APT::Sandbox::User=root";
/// Before 2.1.15, apt encodes the target of a redirect again, which breaks GitHub's signed URLs.
const RETRY_WITHOUT_APT: &str = r#"case $said in *' 40'[013]' '*)
    dpkg --compare-versions "$(dpkg-query -W -f '${Version}' apt)" lt 2.1.15 &&
      (ulimit -f 2097152; curl -fsSL -y 30 -o "$2" "$1" || wget -q -T 30 -O "$2" "$1") 2>/dev/null && return ;;
  esac"#;
/// Reduces apt's output in `$said` to the reason why downloading `$1` failed.
const EXTRACT_ERROR: &str = r#"said=$(echo "$said" | sed -n 's/^E: *//; s/^Failed to fetch [^ ]* *//p' | head -n 1)
  said="cannot download $1: ${said:-no answer}""#;
/// Sets `$wanted` to the archive's expected checksum.
const FETCH_CHECKSUM: &str = r#"fetch "${url%/*}/SHA256SUMS" $new/SHA256SUMS
wanted=$(awk -v name="${url##*/}" '{ sub(/^\*/, "", $2) } $2 == name { print $1; exit }' $new/SHA256SUMS)
[ -n "$wanted" ] || refuse "SHA256SUMS in ${url%/*} does not have ${url##*/}"
"#;

/// Checks that the node can download the checksums and, with `check_archive`, a valid archive.
/// Downloads are deleted immediately. A timeout is inconclusive and counts as success.
pub(super) fn trial(url: &str, version: EtcdVersion, check_archive: bool) -> String {
    let archive = if check_archive {
        format!("fetch \"$url\" \"$file\"\n{}", verify_archive(version))
    } else {
        String::new()
    };
    fill(
        include_str!("scripts/trial.sh"),
        &[
            ("VARIABLES", &define_variables(url, "$(mktemp -d -p /var/tmp)")),
            ("APT_HELPER", &APT_HELPER),
            ("RETRY_WITHOUT_APT", &RETRY_WITHOUT_APT),
            ("EXTRACT_ERROR", &EXTRACT_ERROR),
            ("FETCH_CHECKSUM", &FETCH_CHECKSUM),
            ("CHECK_ARCHIVE", &archive),
        ],
    )
}

/// Downloads the archive, verifies and unpacks it. The downloader can resume, reports its progress on
/// fd 3, and stops at 1 GB.
pub(super) fn install_from_url(url: &str, version: EtcdVersion) -> String {
    fill(
        include_str!("scripts/download.sh"),
        &[
            ("VARIABLES", &define_variables(url, STAGING_DIR)),
            ("DEFINE_REFUSE", &DEFINE_REFUSE),
            ("APT_HELPER", &APT_HELPER),
            ("RETRY_WITHOUT_APT", &RETRY_WITHOUT_APT),
            ("EXTRACT_ERROR", &EXTRACT_ERROR),
            ("RELEASES_DIR", &RELEASES_DIR),
            ("FETCH_CHECKSUM", &FETCH_CHECKSUM),
            ("UNPACK", &install_archive(version)),
        ],
    )
}

/// Verifies and unpacks an uploaded archive.
pub(super) fn install_from_upload(file: &str, digest: &Digest, version: EtcdVersion) -> String {
    format!(
        "new={STAGING_DIR}\nfile={file}\nwanted={digest}\n{DEFINE_REFUSE}install -d -m 0755 {RELEASES_DIR}\n{}",
        install_archive(version)
    )
}

/// Verifies the checksum and unpacks the archive. Runs `etcd --version` to detect a wrong version
/// or architecture.
fn verify_archive(version: EtcdVersion) -> String {
    fill(include_str!("scripts/verify.sh"), &[("VERSION", &version)])
}

/// Verifies and unpacks the archive, then moves the directory into place atomically.
fn install_archive(version: EtcdVersion) -> String {
    let dir = format!("{RELEASES_DIR}/{version}");
    format!(
        r#"{verify_archive}set -e
echo "$wanted  ${{file##*/}}" >$new/etcd/{MARKER_FILE}
sync $new/etcd/etcd*
{aside}mv -T $new/etcd {dir}
rm -r $new
"#,
        verify_archive = verify_archive(version),
        aside = move_aside::rename(&dir),
    )
}

#[cfg(test)]
mod tests;
