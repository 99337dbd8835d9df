//! A run of quorate in the background, followed through its run log.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    path::PathBuf,
    process::{Child, Output},
    thread,
    time::{Duration, SystemTime},
};

use quorate::event::{RunEvent, Stamped};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::{lab::Lab, run::RunOutput};

/// The task that restarts a member: checks the quorum, switches files, verifies, and rolls back.
pub(crate) const SWITCH: &str = "start.started";
pub(crate) const REHEARSAL: &str = "configure.rehearse";

const TIMEOUT: Duration = Duration::from_mins(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

pub(crate) struct TaskStart {
    pub(crate) node: String,
    pub(crate) task: String,
    /// A lower bound on the task's start time.
    pub(crate) at: SystemTime,
}

/// A running operation. Killed when dropped.
pub(crate) struct BackgroundRun {
    child: Child,
    state: TempDir,
    spawned_at: SystemTime,
    log: Option<BufReader<File>>,
    partial_line: Vec<u8>,
    pub(crate) tasks: Vec<TaskStart>,
}

impl Drop for BackgroundRun {
    fn drop(&mut self) {
        self.kill();
    }
}

impl BackgroundRun {
    pub(crate) fn up(lab: &Lab, file: &str, options: &[&str]) -> Self {
        Self::start(lab, &[&["up"], options].concat(), file)
    }

    /// Runs `command` with the cluster file as its last argument.
    pub(crate) fn start(lab: &Lab, command: &[&str], file: &str) -> Self {
        Self::start_with(lab, &[command, &[file, "--plain", "--yes"]].concat())
    }

    pub(crate) fn start_with(lab: &Lab, arguments: &[&str]) -> Self {
        let state = TempDir::new().expect("a directory");
        let output = File::create(state.path().join("output")).expect("a file");
        let mut command = lab.program(arguments);
        command.env("QUORATE_STATE", state.path());
        command.stderr(output.try_clone().expect("a file")).stdout(output);
        let spawned_at = SystemTime::now();
        let child = command.spawn().expect("quorate starts");
        Self { child, state, spawned_at, log: None, partial_line: Vec::new(), tasks: Vec::new() }
    }

    /// Waits for a condition on the tasks started so far. Returns false if the run ends first.
    pub(crate) fn wait_until(&mut self, condition: impl Fn(&[TaskStart]) -> bool) -> bool {
        loop {
            let has_ended = self.child.try_wait().expect("a status").is_some();
            self.read_log();
            if has_ended || condition(&self.tasks) {
                return !has_ended;
            }
            assert!(self.elapsed() < TIMEOUT, "quorate hangs:\n{}", self.output());
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Returns false if the run ends first.
    pub(crate) fn wait_for(&mut self, duration: Duration) -> bool {
        let deadline = SystemTime::now() + duration;
        self.wait_until(|_| SystemTime::now() >= deadline)
    }

    /// Suspends quorate while `action` runs, so that the two cannot race.
    pub(crate) fn suspend_during(&self, action: impl FnOnce()) {
        let pid = Pid::from_child(&self.child);
        kill_process(pid, Signal::STOP).expect("a signal");
        action();
        kill_process(pid, Signal::CONT).expect("a signal");
    }

    /// Sends SIGINT, as Ctrl-C does.
    pub(crate) fn interrupt(&mut self) {
        if self.child.try_wait().expect("a status").is_none() {
            kill_process(Pid::from_child(&self.child), Signal::INT).expect("a signal");
        }
    }

    /// Waits until `task` has started on that many nodes.
    #[track_caller]
    pub(crate) fn await_task(&mut self, task: &str, nodes: usize) {
        let has_begun =
            self.wait_until(|all| all.iter().filter(|t| t.task == task).count() >= nodes);
        assert!(has_begun, "the run ended before {task}:\n{}", self.output());
    }

    pub(crate) fn kill(&mut self) {
        // The run may have ended already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }

    pub(crate) fn finish(&mut self) -> RunOutput {
        self.wait_until(|_| false);
        let status = self.child.wait().expect("a status");
        RunOutput::new(
            &Output { status, stdout: self.output().into(), stderr: Vec::new() },
            self.elapsed(),
        )
    }

    pub(crate) fn output(&self) -> String {
        let output = fs::read(self.state.path().join("output")).expect("the output");
        String::from_utf8_lossy(&output).into_owned()
    }

    fn elapsed(&self) -> Duration {
        self.spawned_at.elapsed().unwrap_or_default()
    }

    /// The whole run log.
    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.log_path().expect("a run log")).expect("the run log")
    }

    fn log_path(&self) -> Option<PathBuf> {
        let cluster = fs::read_dir(self.state.path().join("runs")).ok()?.flatten().next()?;
        let mut paths = fs::read_dir(cluster.path()).ok()?.flatten().map(|entry| entry.path());
        paths.find(|path| path.extension().is_some_and(|end| end == "ndjson"))
    }

    fn open_log(&self) -> Option<BufReader<File>> {
        File::open(self.log_path()?).ok().map(BufReader::new)
    }

    fn read_log(&mut self) {
        self.log = self.log.take().or_else(|| self.open_log());
        let Some(log) = &mut self.log else { return };
        loop {
            log.read_until(b'\n', &mut self.partial_line).expect("the run log");
            if !self.partial_line.ends_with(b"\n") {
                return;
            }
            let stamped: Stamped = serde_json::from_slice(&self.partial_line).expect("an event");
            self.partial_line.clear();
            if let RunEvent::TaskStarted { node, task } = stamped.event {
                let at = self.spawned_at + Duration::from_millis(stamped.ms);
                self.tasks.push(TaskStart { node: node.to_string(), task: task.to_string(), at });
            }
        }
    }
}
