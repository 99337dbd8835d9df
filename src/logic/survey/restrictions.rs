//! What an immutable or hardened system forbids.

use std::fmt::{self, Display};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a separate line of the survey")]
pub struct Restrictions {
    /// A read-only folder at or above the one for upstream releases.
    pub read_only_release: Option<String>,
    /// The mount point of the folder for upstream releases, if it has the option `noexec`.
    pub noexec_release: Option<String>,
    /// A folder in the path of the upstream releases that the user etcd cannot enter.
    pub closed_release: Option<ClosedFolder>,
    /// A folder in the path of the data directory that the user etcd cannot enter.
    pub closed_data: Option<ClosedFolder>,
    pub has_read_only_etc: bool,
    /// `/usr/local/bin` or `/usr/local/sbin` is read-only or missing.
    pub has_read_only_local: bool,
    /// The node is a container in which systemd cannot mount a unit's sandbox.
    pub forbids_sandbox: bool,
    /// etcd is not installed, and apt has no source but an installation DVD.
    pub lacks_mirror: bool,
    pub packages: Option<PackageRestriction>,
    /// The resolved folder for upstream releases, if fapolicyd runs without a rule for it.
    pub untrusted_releases: Option<String>,
}

/// A folder that the user etcd cannot enter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClosedFolder {
    pub path: String,
    /// In octal.
    pub mode: String,
}

/// Why dpkg can neither install nor remove a package.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PackageRestriction {
    ReadOnlyUsr,
    /// dpkg runs each package's scripts from `/var/lib/dpkg`.
    NoexecVar,
}

impl Display for PackageRestriction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::ReadOnlyUsr => "/usr is read-only",
            Self::NoexecVar => "/var is mounted noexec",
        })
    }
}

impl Restrictions {
    /// Parses one line of `restrictions.sh`, ignoring unknown keys.
    pub(super) fn parse_line(&mut self, key: &str, fields: &[&str]) {
        let closed = |mode: &str, path: &[&str]| {
            Some(ClosedFolder { path: path.join(" "), mode: mode.to_owned() })
        };
        match (key, fields) {
            ("readonly_release", [path]) => self.read_only_release = Some((*path).to_owned()),
            ("noexec_release", [path]) => self.noexec_release = Some((*path).to_owned()),
            ("closed_release", [mode, path @ ..]) => self.closed_release = closed(mode, path),
            ("closed_data", [mode, path @ ..]) => self.closed_data = closed(mode, path),
            ("nosandbox", _) => self.forbids_sandbox = true,
            ("nomirror", _) => self.lacks_mirror = true,
            ("readonly_etc", _) => self.has_read_only_etc = true,
            ("readonly_local", _) => self.has_read_only_local = true,
            ("nopackages", ["readonly"]) => self.packages = Some(PackageRestriction::ReadOnlyUsr),
            ("nopackages", ["noexec"]) => self.packages = Some(PackageRestriction::NoexecVar),
            ("fapolicyd", [path]) => self.untrusted_releases = Some((*path).to_owned()),
            _ => {}
        }
    }
}
