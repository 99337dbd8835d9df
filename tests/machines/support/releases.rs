//! Upstream releases of etcd, built from source.

use std::{path::PathBuf, process::Command, sync::LazyLock};

use crate::shared::commands::root;

/// The release that tests install by default. Tests of the wizard need it to be the recommended one.
pub(crate) const VERSION: &str = "3.6.18";
/// The minor version before [`VERSION`], at a patch level that etcd supports upgrading from.
/// Tests also upgrade to it from Debian 12's etcd 3.4.
pub(crate) const PREVIOUS: &str = "3.5.37";

/// [`VERSION`], unless `QUORATE_ETCD` names another release in the folder.
pub(crate) fn chosen_version() -> &'static str {
    std::env::var("QUORATE_ETCD").map_or(VERSION, |version| version.leak())
}

/// Builds the releases once, and returns their folder. `QUORATE_RELEASES` names a prebuilt one.
pub(crate) fn releases() -> PathBuf {
    static BUILT: LazyLock<()> = LazyLock::new(|| build(&[PREVIOUS, VERSION]));
    LazyLock::force(&BUILT);
    folder()
}

/// The release's archive for this computer. `scripts/test-release` adds other architectures to the folder.
pub(crate) fn archive(version: &str) -> PathBuf {
    let arch = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    releases().join(format!("v{version}/etcd-v{version}-linux-{arch}.tar.gz"))
}

/// Where the releases are, or will be once [`releases`] has built them.
pub(crate) fn folder() -> PathBuf {
    let prebuilt = std::env::var_os("QUORATE_RELEASES");
    prebuilt.map_or_else(|| root().join("target/releases"), PathBuf::from)
}

/// Builds those of `versions` that the folder lacks.
pub(crate) fn build(versions: &[&str]) {
    let script = root().join("scripts/etcd-releases");
    let built = Command::new(script).arg(folder()).args(versions).status();
    assert!(built.is_ok_and(|status| status.success()), "etcd {versions:?} is built");
}
