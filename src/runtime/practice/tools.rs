//! The host programs that practice machines need, and the packages that provide them.

use std::path::Path;

use super::{Mode, command, error::Error};

/// A required Debian or Ubuntu package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Package {
    pub name: &'static str,
    /// The package's purpose, as shown to the user.
    pub purpose: &'static str,
    /// A program name or absolute path that exists once the package is installed.
    provides: &'static str,
}

const PACKAGES: [Package; 7] = [
    Package { name: "mmdebstrap", purpose: "builds the machines' image", provides: "mmdebstrap" },
    Package {
        name: "debian-archive-keyring",
        purpose: "checks that the packages come from Debian",
        provides: "/usr/share/keyrings/debian-archive-keyring.gpg",
    },
    Package {
        name: "systemd-container",
        purpose: "boots the machines (systemd-nspawn)",
        provides: "systemd-nspawn",
    },
    Package { name: "iproute2", purpose: "connects them", provides: "ip" },
    Package { name: "util-linux", purpose: "starts and stops the build", provides: "unshare" },
    Package { name: "mount", purpose: "mounts their disks", provides: "mount" },
    Package { name: "uidmap", purpose: "gives them their user IDs", provides: "newuidmap" },
];

/// Searched instead of PATH, which may lack root's directories.
const BIN_DIRS: [&str; 4] = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

pub fn required_tools(mode: Mode) -> impl Iterator<Item = Package> {
    let unused = if mode == Mode::Rootless { "systemd-container" } else { "uidmap" };
    PACKAGES.into_iter().filter(move |p| p.name != unused)
}

/// Returns the required packages that are not installed.
pub fn missing_tools(mode: Mode) -> Vec<Package> {
    required_tools(mode).filter(|p| !is_installed(p.provides)).collect()
}

/// Installs `tools` with apt-get, whose output is shown only on failure.
///
/// # Errors
/// If the caller is not root, or apt-get fails.
pub fn install(tools: &[Package]) -> Result<(), Error> {
    if super::needs_root() {
        return Err(Error::NeedsRoot);
    }
    let names = tools.iter().map(|p| p.name);
    let apt = ["DEBIAN_FRONTEND=noninteractive", "NEEDRESTART_SUSPEND=1", "apt-get", "-q", "-y"];
    let args: Vec<_> =
        apt.into_iter().chain(["install", "--no-install-recommends"]).chain(names).collect();
    // Missing or stale package lists cause most failures, so update them and retry once.
    command::run("env", &args).map(drop).or_else(|_| {
        command::run("env", &[&apt[..], &["update"]].concat())?;
        command::run("env", &args).map(drop)
    })
}

/// Returns the required package that provides `program`, if any.
pub(super) fn package_of(program: &str) -> Option<&'static str> {
    PACKAGES.iter().find(|p| p.provides == program).map(|p| p.name)
}

fn is_installed(provides: &str) -> bool {
    if provides.starts_with('/') {
        return Path::new(provides).exists();
    }
    BIN_DIRS.iter().any(|dir| Path::new(dir).join(provides).exists())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_is_found_without_the_callers_path() {
        assert!(is_installed("sh"));
        assert!(!is_installed("no-such-program-of-quorate"));
        assert!(!is_installed("/no/such/keyring.gpg"));
    }
}
