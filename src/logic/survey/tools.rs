//! The programs that the node scripts need, whatever the distribution.

/// The programs that every node needs. `sha256sum` represents all of GNU coreutils.
pub const ALWAYS: &[&str] = &[
    "awk",
    "bash",
    "find",
    "findmnt",
    "flock",
    "getent",
    "grep",
    "mountpoint",
    "sed",
    "setpriv",
    "sha256sum",
    "xargs",
];

/// The additional programs needed to install an upstream release.
pub const FOR_RELEASES: &[&str] = &["groupadd", "gzip", "tar", "useradd"];

/// The oldest supported systemd, which is RHEL 8's. RHEL 7's lacks `StateDirectory=` and
/// `systemctl show --value`.
pub const MIN_SYSTEMD: u32 = 239;

/// The package that has `tool`. The names are those of the Red Hat family; Debian always has these
/// tools.
pub fn package(tool: &str) -> &str {
    match tool {
        "awk" => "gawk",
        "find" | "xargs" => "findutils",
        "findmnt" | "flock" | "mountpoint" | "setpriv" => "util-linux",
        "getent" => "glibc-common",
        "groupadd" | "useradd" => "shadow-utils",
        "sha256sum" => "coreutils",
        other => other,
    }
}
