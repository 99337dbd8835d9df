//! Upstream releases of etcd, built from source.

use std::{
    path::{Path, PathBuf},
    process::Command,
    sync::LazyLock,
};

/// The release that tests install by default.
pub(crate) const VERSION: &str = "3.6.17";
/// The minor version before [`VERSION`], at a patch level that etcd supports upgrading from.
pub(crate) const PREVIOUS: &str = "3.5.36";

/// [`VERSION`], unless `QUORATE_ETCD` names another release in the folder.
pub(crate) fn chosen_version() -> &'static str {
    std::env::var("QUORATE_ETCD").map_or(VERSION, |version| version.leak())
}

/// Builds the releases once, and returns their folder. `QUORATE_RELEASES` names a prebuilt one.
pub(crate) fn releases() -> PathBuf {
    static FOLDER: LazyLock<PathBuf> = LazyLock::new(build);
    FOLDER.clone()
}

/// The release's archive for this computer. `scripts/test-release` adds other architectures to the folder.
pub(crate) fn archive(version: &str) -> PathBuf {
    let arch = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    releases().join(format!("v{version}/etcd-v{version}-linux-{arch}.tar.gz"))
}

fn build() -> PathBuf {
    let repository = Path::new(env!("CARGO_MANIFEST_DIR"));
    let prebuilt = std::env::var_os("QUORATE_RELEASES");
    let folder = prebuilt.map_or_else(|| repository.join("target/releases"), PathBuf::from);
    let built = Command::new(repository.join("scripts/etcd-releases"))
        .arg(&folder)
        .args([PREVIOUS, VERSION])
        .status();
    assert!(built.is_ok_and(|status| status.success()), "etcd {PREVIOUS} and {VERSION} are built");
    folder
}
