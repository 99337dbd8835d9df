//! The programs that the node scripts need, whatever the distribution.

/// `sha256sum` stands for all of GNU coreutils.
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

/// What installing an upstream release needs besides.
pub const FOR_RELEASES: &[&str] = &["groupadd", "gzip", "tar", "useradd"];

/// The version in RHEL 8. That of RHEL 7 lacks `StateDirectory=` and `systemctl show --value`.
pub const MIN_SYSTEMD: u32 = 239;

/// The package that has `tool`. The names are those of the Red Hat family; Debian always has these tools.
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
