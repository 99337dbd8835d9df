//! Finds and kills the processes of practice machines.
//!
//! Processes are found through /proc, because PID files go stale. They are signaled through pidfds,
//! so a reused PID is never hit.

use std::{
    fs,
    os::fd::{AsFd, OwnedFd},
    path::Path,
    time::{Duration, Instant},
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    process::{Pid, Signal},
};

use super::{error::Error, mounts};
use crate::base::platform;

/// The `$0` that identifies a supervisor shell.
pub(super) const SUPERVISOR_NAME: &str = "quorate-practice-keeper";
/// The `$0` of the script that boots a machine without root.
pub(super) const BOOT_NAME: &str = "quorate-practice-boot";
/// The subcommand of `quorate practice` that the holder runs.
pub(super) const HOLDER_COMMAND: &str = "hold-network";
/// A killed process may first have to wait for a slow disk.
const KILL_TIMEOUT: Duration = Duration::from_mins(1);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// The shell that restarts the runner when the machine reboots.
    Supervisor,
    /// The parent of the machine's init: nspawn, or `unshare` without root.
    Runner,
    /// Keeps the network of machines without root.
    Holder,
    /// The machine's init, or one of its descendants.
    Guest,
    /// Builds an image.
    Builder,
}

/// A process that belongs to a machine or an image build.
#[derive(Debug)]
pub(super) struct Process {
    /// Never used for signals.
    pub(super) pid: i32,
    pub(super) role: Role,
    pidfd: OwnedFd,
}

/// All processes of the machines and images in `dir`.
pub(super) fn all(dir: &Path) -> Vec<Process> {
    let own_namespace = fs::read_link("/proc/self/ns/mnt").ok();
    let Ok(entries) = fs::read_dir("/proc") else { return Vec::new() };
    let pids = entries.flatten().filter_map(|e| e.file_name().to_str()?.parse::<i32>().ok());
    pids.filter(|pid| *pid > 1).filter_map(|pid| open(pid, dir, own_namespace.as_deref())).collect()
}

fn open(pid: i32, dir: &Path, own_namespace: Option<&Path>) -> Option<Process> {
    classify(pid, dir, own_namespace)?;
    let pidfd = platform::containers().ok()?.open_process(Pid::from_raw(pid)?).ok()?;
    // Check again: the PID could have been reused before the pidfd was opened.
    let role = classify(pid, dir, own_namespace)?;
    Some(Process { pid, role, pidfd })
}

fn classify(pid: i32, dir: &Path, own_namespace: Option<&Path>) -> Option<Role> {
    let in_other_namespace =
        fs::read_link(format!("/proc/{pid}/ns/mnt")).ok().as_deref() != own_namespace;
    // pivot_root(2) also moves `unshare` onto the machine's disk.
    let is_runner = || fs::read(format!("/proc/{pid}/comm")).is_ok_and(|name| name == b"unshare\n");
    if in_other_namespace && is_guest(pid, dir) && !is_runner() {
        return Some(Role::Guest);
    }
    let command = fs::read(format!("/proc/{pid}/cmdline")).ok()?;
    let args: Vec<_> = command.split(|b| *b == 0).map(String::from_utf8_lossy).collect();
    let args: Vec<&str> = args.iter().map(AsRef::as_ref).collect();
    role_from_args(&args, dir)
}

/// Whether the process's root file system is a machine's disk.
fn is_guest(pid: i32, dir: &Path) -> bool {
    let mounts = mounts::of_process(&pid.to_string());
    let root = mounts.into_iter().find(|m| m.point == Path::new("/"));
    root.and_then(|r| r.upper).is_some_and(|upper| upper.starts_with(dir))
}

/// Classifies a command line. Matching is strict, so that an editor with a console log open is not
/// mistaken for part of a machine.
fn role_from_args(args: &[&str], dir: &Path) -> Option<Role> {
    let (program, rest) = args.split_first()?;
    let in_dir = |arg: &&str| Path::new(arg).starts_with(dir);
    let path_after =
        |arg: &str| rest.iter().skip_while(|w| **w != arg).nth(1).filter(|w| in_dir(w));
    if matches!(rest, ["practice", HOLDER_COMMAND, "--dir", held, ..] if Path::new(held) == dir) {
        return Some(Role::Holder);
    }
    match program.rsplit('/').next()? {
        "sh" | "setsid" if path_after(SUPERVISOR_NAME).is_some() => Some(Role::Supervisor),
        "sh" | "unshare" if path_after(BOOT_NAME).is_some() => Some(Role::Runner),
        "systemd-nspawn" => path_after("-D").map(|_| Role::Runner),
        "setpriv" | "unshare" | "perl" | "mmdebstrap" => {
            rest.iter().find(|w| Path::new(w).starts_with(dir.join("image"))).map(|_| Role::Builder)
        }
        _ => None,
    }
}

impl Process {
    /// Sends SIGTERM, which the supervisor and nspawn turn into a graceful shutdown (systemd-nspawn(1),
    /// `--kill-signal=`).
    pub(super) fn terminate(&self) {
        self.signal(Signal::TERM);
    }

    /// Sends SIGKILL.
    pub(super) fn kill(&self) {
        self.signal(Signal::KILL);
    }

    fn signal(&self, signal: Signal) {
        // The process may have exited already.
        let _ = platform::containers()
            .and_then(|linux| linux.signal_process(self.pidfd.as_fd(), signal));
    }

    /// Returns whether the process exited within `timeout`.
    pub(super) fn wait_for_exit(&self, timeout: Duration) -> bool {
        let deadline = Instant::now() + timeout;
        loop {
            let remaining = deadline.saturating_duration_since(Instant::now());
            let Ok(remaining) = Timespec::try_from(remaining) else { return false };
            match poll(&mut [PollFd::new(&self.pidfd, PollFlags::IN)], Some(&remaining)) {
                Ok(ready) => return ready > 0,
                Err(rustix::io::Errno::INTR) => {}
                Err(_) => return false,
            }
        }
    }
}

/// Kills supervisors first, so that they cannot restart a machine.
pub(super) fn kill_and_wait(processes: &[Process]) -> Result<(), Error> {
    for role in [Role::Supervisor, Role::Builder, Role::Runner, Role::Guest, Role::Holder] {
        processes.iter().filter(|p| p.role == role).for_each(Process::kill);
    }
    let stuck = processes.iter().find(|p| !p.wait_for_exit(KILL_TIMEOUT));
    stuck.map_or(Ok(()), |p| Err(Error::Unkillable(p.pid)))
}

/// Kills processes until `find` returns none, because a dying process can spawn another.
pub(super) fn kill_all(find: impl Fn() -> Vec<Process>) -> Result<(), Error> {
    for _ in 0..5 {
        let found = find();
        if found.is_empty() {
            return Ok(());
        }
        kill_and_wait(&found)?;
    }
    find().first().map_or(Ok(()), |p| Err(Error::Unkillable(p.pid)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unrelated_commands_have_no_role() {
        let dir = Path::new("/q");
        let supervisor = ["sh", "-c", "text", SUPERVISOR_NAME, "/q/machines/n1", "-M", "x"];
        let nspawn = ["systemd-nspawn", "-q", "-D", "/q/machines/n1/root", "-b"];
        let builder = ["unshare", "--pid", "mmdebstrap", "bookworm", "/q/image/bookworm.new"];
        assert_eq!(role_from_args(&supervisor, dir), Some(Role::Supervisor));
        assert_eq!(role_from_args(&nspawn, dir), Some(Role::Runner));
        assert_eq!(role_from_args(&builder, dir), Some(Role::Builder));
        let boot = ["unshare", "--pid", "sh", "-c", "text", BOOT_NAME, "/q/machines/n1/root"];
        assert_eq!(role_from_args(&boot, dir), Some(Role::Runner));
        let holder = ["/bin/quorate", "practice", HOLDER_COMMAND, "--dir", "/q"];
        assert_eq!(role_from_args(&holder, dir), Some(Role::Holder));
        let others: [&[&str]; 5] = [
            &["/bin/quorate", "practice", HOLDER_COMMAND, "--dir", "/q/other"],
            &["tail", "-f", "/q/machines/n1/console.log"],
            &["systemd-nspawn", "-D", "/qq/machines/n1/root"],
            &["sh", "-c", "ls /q/machines/n1"],
            &[],
        ];
        for args in others {
            assert_eq!(role_from_args(args, dir), None, "{args:?}");
        }
    }

    #[test]
    fn a_killed_process_is_no_longer_found() {
        let dir = tempfile::tempdir().unwrap();
        let args = ["-c", "read x", SUPERVISOR_NAME, dir.path().to_str().unwrap()];
        let mut child = std::process::Command::new("sh")
            .args(args)
            .stdin(std::process::Stdio::piped())
            .spawn()
            .unwrap();
        let find = || all(dir.path());
        assert_eq!(find().first().map(|p| p.role), Some(Role::Supervisor));
        kill_and_wait(&find()).unwrap();
        child.wait().unwrap();
        assert!(find().is_empty());
    }
}
