//! A run of quorate in the background, followed through its events.

use std::{
    fs::{self, File},
    io::{BufRead, BufReader},
    path::PathBuf,
    process::{Child, Command, Output},
    thread,
    time::{Duration, SystemTime},
};

use quorate::logic::record::{Event, Record};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::{lab::Lab, run::RunOutput};

/// The task that restarts a member: checks the quorum, switches files, verifies, and rolls back.
pub(crate) const SWITCH: &str = "start.started";
pub(crate) const REHEARSAL: &str = "configure.rehearse";

const TIMEOUT: Duration = Duration::from_mins(10);
const POLL_INTERVAL: Duration = Duration::from_millis(5);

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
    /// The events that have been read so far.
    pub(crate) seen: Vec<Event>,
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

    /// The run gets an empty state directory, and its events come from the only run log there.
    pub(crate) fn start_with(lab: &Lab, arguments: &[&str]) -> Self {
        let state = TempDir::new().expect("a directory");
        let output = File::create(state.path().join("output")).expect("a file");
        let mut command = lab.program(arguments);
        command.env("QUORATE_STATE", state.path()).stderr(output.try_clone().expect("a file"));
        Self::new(command.stdout(output), state, None)
    }

    /// Runs `up --json` with the lab's own file and state directory.
    pub(crate) fn up_with_json(lab: &Lab) -> Self {
        Self::spawn(&mut lab.program(&["up", &lab.file(), "--json", "--yes"]))
    }

    /// The command needs `--json`, because the events come from its output.
    pub(crate) fn spawn(command: &mut Command) -> Self {
        let dir = TempDir::new().expect("a directory");
        let output = dir.path().join("output");
        command.stdout(File::create(&output).expect("a file"));
        Self::new(command, dir, Some(BufReader::new(File::open(output).expect("the output"))))
    }

    fn new(command: &mut Command, state: TempDir, log: Option<BufReader<File>>) -> Self {
        let spawned_at = SystemTime::now();
        let child = command.spawn().expect("quorate starts");
        Self { child, state, spawned_at, log, partial_line: vec![], tasks: vec![], seen: vec![] }
    }

    /// Reads events until one matches. Panics if the run ends first.
    #[track_caller]
    pub(crate) fn wait_for_event(&mut self, what: &str, mut matches: impl FnMut(&Event) -> bool) {
        loop {
            let has_ended = self.has_ended();
            while let Some(event) = self.read_event() {
                if matches(event) {
                    return;
                }
            }
            assert!(!has_ended && self.elapsed() < TIMEOUT, "{what}: {:?}", self.recent_events());
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Reads up to the run's last event, and returns the exit code.
    pub(crate) fn wait_for_exit(&mut self) -> i32 {
        self.wait_for_event("its end", |event| matches!(event, Event::RunEnded { .. }));
        self.finish().code
    }

    /// The last 20 events, for failure messages.
    pub(crate) fn recent_events(&self) -> &[Event] {
        &self.seen[self.seen.len().saturating_sub(20)..]
    }

    /// Waits for a condition on the tasks started so far. Returns false if the run ends first.
    pub(crate) fn wait_until(&mut self, condition: impl Fn(&[TaskStart]) -> bool) -> bool {
        loop {
            let has_ended = self.has_ended();
            while self.read_event().is_some() {}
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
        self.signal(Signal::STOP);
        action();
        self.signal(Signal::CONT);
    }

    /// Sends SIGINT, as Ctrl-C does.
    pub(crate) fn interrupt(&mut self) {
        if !self.has_ended() {
            self.signal(Signal::INT);
        }
    }

    pub(crate) fn signal(&self, signal: Signal) {
        kill_process(self.pid(), signal).expect("a signal");
    }

    pub(crate) fn pid(&self) -> Pid {
        Pid::from_child(&self.child)
    }

    fn has_ended(&mut self) -> bool {
        self.child.try_wait().expect("a status").is_some()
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

    /// `None` if the next event has not been written yet.
    fn read_event(&mut self) -> Option<&Event> {
        self.log = self.log.take().or_else(|| self.open_log());
        self.log.as_mut()?.read_until(b'\n', &mut self.partial_line).expect("the run log");
        let line = self.partial_line.strip_suffix(b"\n")?;
        let record: Record = serde_json::from_slice(line).expect("an event");
        self.partial_line.clear();

        if let Event::TaskStarted { node, task } = &record.event {
            let at = self.spawned_at + Duration::from_millis(record.ms);
            self.tasks.push(TaskStart { node: node.to_string(), task: task.to_string(), at });
        }
        self.seen.push(record.event);
        self.seen.last()
    }
}
