//! Scripts that download, verify and unpack a release archive on a node.

use super::{STAGING_DIR, archive_name};
use crate::{
    cluster::{Digest, EtcdVersion, url_login::SplitUrl},
    logic::{
        script::{RELABEL, Script, ScriptBuilder, layout::RELEASES_DIR},
        steps::files::DURABLE,
        survey::process::Process,
    },
};

pub(super) const UPSTREAM_URL: &str =
    "https://github.com/etcd-io/etcd/releases/download/v{version}";
/// Marks a directory as created by quorate. Contains the archive's name and SHA-256.
pub(super) const MARKER_FILE: &str = ".quorate";

/// The archive's URL, with `{arch}` left for the node to fill in. A source that does not end in
/// `.tar.gz` is treated as a directory.
pub(super) fn url(source: &str, version: EtcdVersion) -> SplitUrl {
    let source = SplitUrl::new(source);
    let filled = source.public.replace("{version}", &version.to_string());
    if filled.ends_with(".tar.gz") {
        return source.with_public(filled);
    }
    let folder = filled.trim_end_matches('/');
    source.with_public(format!("{folder}/{}", archive_name(version, "{arch}")))
}

/// Sets `$url` for the node's architecture, and `$file`, its target in `$new`.
pub(super) const SOURCE: &str = include_str!("scripts/source.sh");
/// Passes `$mirror_login` to the downloaders of [`SOURCE`].
pub(super) const LOGIN: &str = include_str!("scripts/login.sh");
/// Defines `refuse MESSAGE`, and creates the folder of the releases.
const REFUSE: &str = include_str!("scripts/refuse.sh");
/// Verifies the checksum and unpacks the archive. Runs `etcd --version` to detect a wrong version
/// or architecture.
const VERIFY: &str = include_str!("scripts/verify.sh");
const MOVE_INTO_PLACE: &str = include_str!("scripts/move_into_place.sh");

/// Checks that the node can download the checksums and, with `check_archive`, a valid archive.
/// Downloads are deleted immediately. A timeout of the archive is inconclusive and counts as
/// success.
pub(super) fn trial(url: &SplitUrl, version: EtcdVersion, check_archive: bool) -> String {
    let archive = Script::builder().line(r#"fetch "$url" "$file""#).include(VERIFY);
    Script::builder()
        .var("version", version)
        .var("source", &url.public)
        .var("cannot_download", super::CANNOT_DOWNLOAD)
        .var("can_install_ca_bundle", super::CAN_INSTALL_CA_BUNDLE)
        .line("new=$(mktemp -d -p /var/tmp)")
        .include(SOURCE)
        .include_if(url.login.is_some(), LOGIN)
        .include(include_str!("scripts/trial.sh"))
        .include_if(check_archive, archive)
        .into()
}

/// Downloads the archive, verifies and unpacks it. The downloader can resume, reports its progress
/// on fd 3, and stops at 1 GB.
pub(super) fn install_from_url(url: &SplitUrl, version: EtcdVersion) -> String {
    let download = prelude(version).var("source", &url.public).include(SOURCE);
    let download = download.include_if(url.login.is_some(), LOGIN).include(REFUSE);
    let download = download.include(include_str!("scripts/download.sh"));
    download.include(VERIFY).include(MOVE_INTO_PLACE).into()
}

/// Verifies and unpacks an uploaded archive.
pub(super) fn install_from_upload(file: &str, digest: &Digest, version: EtcdVersion) -> String {
    let variables = prelude(version).var("file", file).var("wanted", digest);
    variables.include(REFUSE).include(VERIFY).include(MOVE_INTO_PLACE).into()
}

/// Copies the binaries that `process` runs from into a release directory, instead of downloading
/// them.
pub(super) fn copy_programs(process: &Process, version: EtcdVersion) -> Script {
    let variables = prelude(version).var("file", &process.executable).include(REFUSE);
    variables.include(include_str!("scripts/copy_programs.sh")).include(MOVE_INTO_PLACE).build()
}

fn prelude(version: EtcdVersion) -> ScriptBuilder {
    Script::builder()
        .var("version", version)
        .var("releases", RELEASES_DIR)
        .var("new", STAGING_DIR)
        .var("marker", MARKER_FILE)
        .include(RELABEL)
        .include(DURABLE)
}

#[cfg(test)]
mod tests;
