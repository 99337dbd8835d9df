//! Gives each machine its own cgroup. nspawn creates `payload` and `supervisor` in the cgroup it
//! starts in, so two machines cannot share one. Without root, the cgroups are below the one that
//! quorate runs in, which has been delegated to the user.

use std::{
    ffi::OsString,
    fs,
    path::{Path, PathBuf},
    process::Stdio,
};

use super::{Machine, SHUTDOWN_TIMEOUT};
use crate::runtime::practice::{
    command,
    error::{Error, PathContext},
    lab_dir::write_atomic,
    mounts,
};

/// The same test as `sd_booted(3)`. On such a host, systemd creates the cgroup for root.
fn is_systemd_unit(machine: &Machine) -> bool {
    !machine.rootless && Path::new("/run/systemd/system").is_dir()
}

/// Starts the supervisor so that it outlives quorate and the user's login session.
pub(super) fn start_detached(machine: &Machine, supervisor: &[OsString]) -> Result<(), Error> {
    if is_systemd_unit(machine) {
        return start_unit(machine, supervisor);
    }
    let mut setsid = command::command("setsid");
    setsid.args(supervisor).stdout(Stdio::null()).stderr(Stdio::null());
    setsid.spawn().map(drop).map_err(|e| command::spawn_error("setsid", &setsid, &e))
}

/// Returns once the supervisor runs. Modeled on systemd-nspawn@.service.
fn start_unit(machine: &Machine, supervisor: &[OsString]) -> Result<(), Error> {
    let options = [
        "--quiet",
        "--collect",
        "--service-type=exec",
        &format!("--unit={}", unit_name(&machine.handle)),
        &format!("--description=Practice machine {}", machine.name),
        "--property=Delegate=yes",
        // Only the supervisor gets SIGTERM, and shuts the machine down. The rest is killed afterwards.
        "--property=KillMode=mixed",
        &format!("--property=TimeoutStopSec={}", SHUTDOWN_TIMEOUT.as_secs()),
    ];
    let args = [&options.map(OsString::from), supervisor].concat();
    command::run("systemd-run", &args).map(drop).map_err(|error| match error {
        // The command has the whole script.
        Error::Command { message, .. } => Error::Unit { machine: machine.name.clone(), message },
        other => other,
    })
}

/// Creates the cgroups, and returns the space-separated `cgroup.procs` paths for the supervisor to
/// join. Returns an empty string under systemd.
pub(super) fn create(machine: &Machine) -> Result<String, Error> {
    if is_systemd_unit(machine) {
        return Ok(String::new());
    }
    if machine.rootless {
        let group = own_cgroup().ok_or(Error::NoCgroup)?.join(cgroup_name(machine));
        write_atomic(&record(machine), group.as_os_str().as_encoded_bytes(), 0o644)?;
    }
    let mut files = Vec::new();
    for group in cgroup_dirs(machine) {
        fs::create_dir_all(&group).with_path(&group)?;
        files.push(group.join("cgroup.procs").to_string_lossy().into_owned());
    }
    Ok(files.join(" "))
}

/// Removes the cgroup after its processes have exited. The next start reuses any empty leftover.
pub(super) fn remove(machine: &Machine) {
    if is_systemd_unit(machine) {
        let _ = command::run("systemctl", &["stop", &unit_name(&machine.handle)]);
        return;
    }
    for group in cgroup_dirs(machine) {
        remove_tree(&group);
    }
}

/// Whether any process is in the machine's cgroup. Always false for a systemd unit.
pub(super) fn is_populated(machine: &Machine) -> bool {
    let events = |group: &PathBuf| fs::read_to_string(group.join("cgroup.events")).ok();
    cgroup_dirs(machine).iter().filter_map(events).any(|events| events.contains("populated 1"))
}

fn unit_name(handle: &str) -> String {
    format!("quorate-{handle}.service")
}

/// Returns one cgroup for each hierarchy that the guest's systemd uses (cgroups(7)): the unified
/// one, plus the named one on a hybrid host.
fn cgroup_dirs(machine: &Machine) -> Vec<PathBuf> {
    if machine.rootless {
        let recorded = fs::read_to_string(record(machine)).map(PathBuf::from);
        return recorded
            .into_iter()
            .filter(|group| group.ends_with(cgroup_name(machine)))
            .collect();
    }
    let root = Path::new("/sys/fs/cgroup");
    let hierarchies = [root.to_owned(), root.join("unified"), root.join("systemd")];
    let mounted = hierarchies.into_iter().filter(|h| h.join("cgroup.procs").exists());
    mounted.map(|h| h.join(cgroup_name(machine))).collect()
}

fn cgroup_name(machine: &Machine) -> String {
    format!("quorate-{}", machine.handle)
}

/// The file with the path of the machine's cgroup, since a later command may run in another one.
fn record(machine: &Machine) -> PathBuf {
    machine.dir.join("cgroup")
}

/// Returns the directory of this process's cgroup in the unified hierarchy.
fn own_cgroup() -> Option<PathBuf> {
    let membership = fs::read_to_string("/proc/self/cgroup").ok()?;
    let path = membership.lines().find_map(|line| line.strip_prefix("0::/"))?;
    let hierarchy = mounts::of_process("self").into_iter().find(|m| m.file_system == "cgroup2")?;
    Some(hierarchy.point.join(path))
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
