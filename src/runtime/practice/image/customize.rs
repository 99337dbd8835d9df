//! Customizes a fresh Debian system to boot quickly, and removes its host keys and machine ID.

use std::{fs, os::unix::fs::symlink, path::Path};

use super::super::error::{Error, PathContext};
use crate::runtime::practice::lab_dir::{remove, write_atomic};

/// Units that only delay booting a disposable machine with no network, console or clock of its own.
const MASKED_UNITS: [&str; 18] = [
    "apt-daily.timer",
    "apt-daily-upgrade.timer",
    "console-getty.service",
    "dev-hugepages.mount",
    "dpkg-db-backup.timer",
    "e2scrub_all.timer",
    "e2scrub_reap.service",
    "fstrim.timer",
    "getty@tty1.service",
    "logrotate.timer",
    "systemd-networkd.service",
    "systemd-networkd.socket",
    "systemd-networkd-wait-online.service",
    "systemd-pstore.service",
    "systemd-resolved.service",
    "systemd-timesyncd.service",
    "systemd-update-utmp.service",
    "systemd-update-utmp-runlevel.service",
];

/// Paths relative to the image's root, and their contents.
const FILES: [(&str, &str); 6] = [
    ("etc/hosts", "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n"),
    ("etc/resolv.conf", "# No network, no names: the members are in /etc/hosts.\n"),
    ("etc/default/locale", "LANG=C.UTF-8\n"),
    ("etc/machine-id", ""),
    (
        "etc/systemd/journald.conf.d/practice.conf",
        "[Journal]\nStorage=volatile\nRuntimeMaxUse=16M\nForwardToSyslog=no\n",
    ),
    (
        "etc/ssh/sshd_config.d/practice.conf",
        "PermitRootLogin prohibit-password\nPasswordAuthentication no\nUseDNS no\n",
    ),
];

/// Turns the bootstrapped system at `root` into a shareable image.
pub(super) fn customize(root: &Path) -> Result<(), Error> {
    let ssh = root.join("etc/ssh");
    for entry in fs::read_dir(&ssh).with_path(&ssh)?.flatten() {
        if entry.file_name().to_string_lossy().starts_with("ssh_host_") {
            remove(&entry.path())?;
        }
    }
    remove(&root.join("var/lib/dbus/machine-id"))?;
    for (name, content) in FILES {
        let path = root.join(name);
        if let Some(dir) = path.parent() {
            fs::create_dir_all(dir).with_path(dir)?;
        }
        write_atomic(&path, content.as_bytes(), 0o644)?;
    }
    let units = root.join("etc/systemd/system");
    for unit in MASKED_UNITS {
        link(Path::new("/dev/null"), &units.join(unit))?;
    }
    // Debian defaults to graphical.target, which the machines do not need.
    link(Path::new("/lib/systemd/system/multi-user.target"), &units.join("default.target"))
}

fn link(target: &Path, path: &Path) -> Result<(), Error> {
    remove(path)?;
    symlink(target, path).with_path(path)
}
