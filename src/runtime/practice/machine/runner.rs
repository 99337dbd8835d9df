//! The program that runs a machine's init: systemd-nspawn with root, and `unshare` without.

use std::{ffi::OsString, os::unix::fs::MetadataExt, path::Path};

use super::Machine;
use crate::runtime::practice::{
    command,
    error::Error,
    lab_dir::remove,
    mounts,
    process::{BOOT_NAME, Process},
};

const BOOT_SCRIPT: &str = include_str!("boot.sh");
const NSPAWN_DIR: &str = "/run/systemd/nspawn";

pub(super) struct Runner {
    /// The program and its arguments.
    pub(super) args: Vec<OsString>,
    /// The exit status after the machine has asked for a reboot.
    pub(super) reboot_status: u8,
    /// The name of the signal that [`shut_down`] sends.
    pub(super) shutdown_signal: &'static str,
}

pub(super) fn of(machine: &Machine) -> Runner {
    if machine.rootless { unshare(machine) } else { nspawn(machine) }
}

fn nspawn(machine: &Machine) -> Runner {
    // Debian 13 boots only with the unified cgroup hierarchy. Older releases accept any.
    let program = ["env", "SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=1", "systemd-nspawn", "-q", "-D"];
    let hostname = format!("--hostname={}", machine.name);
    let bridge = format!("--network-bridge={}", machine.bridge);
    let options = [
        "-M",
        &machine.handle,
        &hostname,
        "--register=no",
        "--keep-unit",
        "--resolv-conf=off",
        "--link-journal=no",
        &bridge,
        "-b",
    ];
    // systemd-nspawn(1), EXIT STATUS.
    let args = around_root(&program, machine, &options);
    Runner { args, reboot_status: 133, shutdown_signal: "TERM" }
}

fn unshare(machine: &Machine) -> Runner {
    let namespaces = ["unshare", "--mount", "--uts", "--ipc", "--net", "--cgroup", "--pid"];
    // When `unshare` ends, init gets the signal that halts the machine (systemd(1), SIGNALS).
    let boot = ["--kill-child=RTMIN+3", "sh", "-c", BOOT_SCRIPT, BOOT_NAME];
    let options = [&machine.link(), machine.bridge.as_str()];
    let args = around_root(&[&namespaces[..], &boot].concat(), machine, &options);
    // A reboot ends init with SIGHUP (reboot(2)), and `unshare` then ends with the same signal.
    Runner { args, reboot_status: 129, shutdown_signal: "KILL" }
}

fn around_root(before: &[&str], machine: &Machine, after: &[&str]) -> Vec<OsString> {
    let before = before.iter().map(OsString::from);
    let after = after.iter().map(OsString::from);
    before.chain([machine.root().into()]).chain(after).collect()
}

/// Starts a graceful shutdown.
pub(super) fn shut_down(machine: &Machine, runner: &Process) {
    // `unshare` ignores SIGTERM.
    if machine.rootless { runner.kill() } else { runner.terminate() }
}

/// nspawn shares mounts through these directories, and removes them only on a clean exit.
pub(super) fn remove_shared_dirs(machine: &Machine) -> Result<(), Error> {
    if machine.rootless {
        return Ok(());
    }
    // The newest nspawn has one directory for each machine, and older ones have one for each purpose.
    for parent in ["", "propagate", "unix-export"] {
        let dir = Path::new(NSPAWN_DIR).join(parent).join(&machine.handle);
        // Since systemd 256, `unix-export` is a tmpfs, and nspawn refuses to start over an old one.
        for mount in mounts::under(&dir).iter().rev() {
            command::run("umount", &["--lazy".as_ref(), mount.point.as_os_str()])?;
        }
        remove(&dir)?;
    }
    Ok(())
}

/// Removes nspawn's stale lock on `root`, which is named by device and inode.
pub(super) fn remove_lock(machine: &Machine, root: &Path) -> Result<(), Error> {
    if machine.rootless {
        return Ok(());
    }
    let Ok(root) = root.metadata() else { return Ok(()) };
    remove(&Path::new(NSPAWN_DIR).join(format!("locks/inode-{}:{}", root.dev(), root.ino())))
}
