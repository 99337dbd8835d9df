//! Gives each machine its own cgroup. nspawn creates `payload` and `supervisor` in the cgroup it
//! starts in, so two machines cannot share one.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use super::super::{
    command,
    error::{Error, PathContext},
};

/// The same test as `sd_booted(3)`. On such a host, systemd creates the cgroup.
fn host_runs_systemd() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Returns a wrapper for a command that must outlive quorate and the user's login session.
pub(super) fn detached(handle: &str) -> Command {
    if !host_runs_systemd() {
        return command::command("setsid");
    }
    let mut command = command::command("systemd-run");
    // Modeled on systemd-nspawn@.service. `KillMode=process` leaves graceful shutdown to nspawn.
    command.args([
        "--quiet",
        "--collect",
        "--property=Delegate=yes",
        "--property=KillMode=process",
    ]);
    command.arg(format!("--unit={}", unit_name(handle)));
    command
}

/// Creates the cgroups, and returns the space-separated `cgroup.procs` paths for the supervisor to
/// join. Returns an empty string under systemd.
pub(super) fn create(handle: &str) -> Result<String, Error> {
    if host_runs_systemd() {
        return Ok(String::new());
    }
    let mut files = Vec::new();
    for group in cgroup_dirs(handle) {
        fs::create_dir_all(&group).with_path(&group)?;
        files.push(group.join("cgroup.procs").to_string_lossy().into_owned());
    }
    Ok(files.join(" "))
}

/// Removes the cgroup after its processes have exited. The next start reuses any empty leftover.
pub(super) fn remove(handle: &str) {
    if host_runs_systemd() {
        let _ = command::run("systemctl", &["stop", &unit_name(handle)]);
        return;
    }
    for group in cgroup_dirs(handle) {
        remove_tree(&group);
    }
}

fn unit_name(handle: &str) -> String {
    format!("quorate-{handle}.service")
}

/// Returns one cgroup for each hierarchy that the guest's systemd uses (cgroups(7)): the unified
/// one, plus the named one on a hybrid host.
fn cgroup_dirs(handle: &str) -> impl Iterator<Item = PathBuf> {
    let root = Path::new("/sys/fs/cgroup");
    let hierarchies = [root.to_owned(), root.join("unified"), root.join("systemd")];
    let mounted = hierarchies.into_iter().filter(|h| h.join("cgroup.procs").exists());
    mounted.map(move |h| h.join(format!("quorate-{handle}")))
}

/// Removes cgroup directories depth-first. The kernel removes their files.
fn remove_tree(group: &Path) {
    for child in fs::read_dir(group).into_iter().flatten().flatten() {
        if child.file_type().is_ok_and(|t| t.is_dir()) {
            remove_tree(&child.path());
        }
    }
    let _ = fs::remove_dir(group);
}
