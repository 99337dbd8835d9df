//! Finished quorate processes, and their events.

use std::{fs, os::unix::process::ExitStatusExt, path::Path, process::Output, time::Duration};

use quorate::logic::{
    record::{Event, Record, TaskOutcome},
    script::Step,
};

/// The result of a finished quorate process.
pub(crate) struct RunOutput {
    /// The exit code, or 128 plus the signal number if the process was killed.
    pub(crate) code: i32,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    pub(crate) elapsed: Duration,
}

impl RunOutput {
    pub(crate) fn new(output: &Output, elapsed: Duration) -> Self {
        let signal = || 128 + output.status.signal().unwrap_or_default();
        Self {
            code: output.status.code().unwrap_or_else(signal),
            stdout: String::from_utf8_lossy(&output.stdout).into_owned(),
            stderr: String::from_utf8_lossy(&output.stderr).into_owned(),
            elapsed,
        }
    }

    #[track_caller]
    pub(crate) fn assert_exit(&self, code: i32) -> &Self {
        assert_eq!(self.code, code, "{}\n{}", self.stdout, self.stderr);
        self
    }

    /// Asserts that `check` found no problem.
    #[track_caller]
    pub(crate) fn assert_healthy(&self) {
        self.assert_exit(0);
        assert!(!self.output().contains("differs"), "{}", self.output());
    }

    /// Asserts that stdout or stderr contains `text`.
    #[track_caller]
    pub(crate) fn assert_prints(&self, text: &str) -> &Self {
        assert!(
            self.stdout.contains(text) || self.stderr.contains(text),
            "{text}: {}",
            self.output()
        );
        self
    }

    /// Returns stdout followed by stderr.
    pub(crate) fn output(&self) -> String {
        format!("{}\n{}", self.stdout, self.stderr)
    }

    /// The arguments of the command that an unfinished run prints last, without the cluster's name.
    pub(crate) fn continuation(&self) -> Option<Vec<String>> {
        let line = self.stdout.lines().rev().find(|line| line.starts_with("  continue"))?;
        Some(arguments(line.split_once("quorate ")?.1))
    }

    /// Parses the output of a run with `--json`.
    pub(crate) fn events(&self) -> Vec<Event> {
        events(&self.stdout)
    }
}

/// Whether the line is the headline of a note about a slow disk, CPU or network.
pub(crate) fn is_load_warning(line: &str) -> bool {
    line.contains("has lately")
}

/// The text after the label, if the line has a finding's remedy.
pub(crate) fn remedy_in(line: &str) -> Option<&str> {
    ["to fix    ", "advice    "].iter().find_map(|label| line.trim().strip_prefix(label))
}

/// Splits a printed command. The tests name the cluster by its file instead.
pub(crate) fn arguments(command: &str) -> Vec<String> {
    let words = shlex::split(command).expect("a command").into_iter();
    words.filter(|word| word != "practice").collect()
}

/// Parses a run log.
pub(crate) fn parse_log(log: &str) -> Vec<Record> {
    assert!(!log.contains(r#""is":"unknown""#), "{log}");
    log.lines().map(|line| serde_json::from_str(line).expect("an event")).collect()
}

/// Parses a run log, and drops the timestamps.
pub(crate) fn events(log: &str) -> Vec<Event> {
    parse_log(log).into_iter().map(|stamped| stamped.event).collect()
}

/// Reads the only run log in a state directory.
#[track_caller]
pub(crate) fn read_run_log(state: &Path) -> String {
    let runs = fs::read_dir(state.join("runs/practice")).expect("runs").flatten().map(|e| e.path());
    let logs: Vec<_> = runs.filter(|p| p.extension().is_some_and(|e| e == "ndjson")).collect();
    let [log] = logs.as_slice() else { panic!("one log: {logs:?}") };
    fs::read_to_string(log).expect("a log")
}

/// Returns each task's outcome, labeled with its node and task ID.
pub(crate) fn task_outcomes(events: &[Event]) -> Vec<(String, TaskOutcome)> {
    let ended = |event: &Event| match event {
        Event::TaskEnded { node, task, outcome, .. } => {
            Some((format!("{node} {task}"), outcome.clone()))
        }
        _ => None,
    };
    events.iter().filter_map(ended).collect()
}

/// Whether `event` is the end of the given task, on any node.
pub(crate) fn is_task_end(event: &Event, step: Step, name: &str) -> bool {
    matches!(event, Event::TaskEnded { task, .. } if task.step == step && task.name == name)
}
