//! Cgroups that contain a test's processes.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use super::{lab::wait_until, user::output_of};

/// The path for a cgroup at the top of the unified hierarchy.
pub(crate) fn path(name: &str) -> PathBuf {
    let found =
        output_of(Command::new("findmnt").args(["-n", "-f", "-t", "cgroup2", "-o", "TARGET"]));
    Path::new(found.assert_exit(0).stdout.trim()).join(name)
}

pub(crate) fn has_processes(cgroup: &Path) -> bool {
    let events = fs::read_to_string(cgroup.join("cgroup.events")).expect("cgroup.events");
    events.contains("populated 1")
}

/// Kills its processes and removes it, if it exists.
pub(crate) fn remove(cgroup: &Path) {
    if !cgroup.exists() {
        return;
    }
    fs::write(cgroup.join("cgroup.kill"), "1").expect("cgroup.kill");
    wait_until("the cgroup's processes end", || !has_processes(cgroup));
    output_of(Command::new("find").arg(cgroup).args(["-depth", "-type", "d", "-delete"]))
        .assert_exit(0);
}
