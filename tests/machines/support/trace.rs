//! Counts the programs that start in a node's SSH sessions, those of the login included.

use std::{
    fs,
    process::{Child, Command},
};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::NamedTempFile;

use super::{
    lab::{Lab, wait_until},
    user::output_of,
};

/// Sees only the sessions that begin after it.
pub(crate) struct Trace {
    strace: Child,
    log: NamedTempFile,
}

impl Trace {
    pub(crate) fn start(lab: &Lab, node: &str) -> Self {
        let sshd = output_of(Command::new("pgrep").args(["-oxP", &lab.init_pid(node), "sshd"]));
        let sshd = sshd.assert_exit(0).stdout.trim();
        let log = NamedTempFile::new().expect("a file");
        let mut strace = Command::new("strace");
        strace.args([
            "--quiet=all",
            "--follow-forks",
            "--successful-only",
            "--trace=execve",
            "--signal=none",
        ]);
        let strace = strace.args(["--attach", sshd, "--output"]).arg(log.path()).spawn();

        let trace = Self { strace: strace.expect("strace starts"), log };
        wait_until("strace is attached", || {
            let status = fs::read_to_string(format!("/proc/{sshd}/status")).expect("sshd runs");
            !status.contains("TracerPid:\t0\n")
        });
        trace
    }

    /// For each trace, the number of programs that start during `work`.
    pub(crate) fn count_each(traces: &[Self], work: impl FnOnce()) -> Vec<u32> {
        let before: Vec<_> = traces.iter().map(Self::total).collect();
        work();
        let counts = traces.iter().zip(before).map(|(trace, before)| trace.total() - before);
        let counts: Vec<_> = counts.collect();
        assert!(counts.iter().any(|count| *count > 0), "strace has seen nothing");
        counts
    }

    fn total(&self) -> u32 {
        let log = fs::read_to_string(self.log.path()).expect("strace's log");
        u32::try_from(log.matches(" execve(").count()).expect("a small number")
    }
}

impl Drop for Trace {
    /// With this signal, strace lets its processes continue.
    fn drop(&mut self) {
        let _ = kill_process(Pid::from_child(&self.strace), Signal::INT);
        let _ = self.strace.wait();
    }
}
