//! Splits logs into their runs, and finds the runs that belong to one lab.
//!
//! All runs of one visit to the screen share a log and its clock, such as a fault and its repair.

use std::{
    ffi::OsStr,
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use jiff::Timestamp;

use super::run_log_reader;
use crate::{
    base::units::{TimeStyle, utc_time},
    logic::{
        record::{By, Event, Observation, Record, RunStarted},
        run_view::RunView,
        script::{Step, TaskPlan},
    },
};

/// A report's fingerprint has the times of this many records at the start of a lab.
/// They are few enough that a run has logged them before a report can be saved.
const FIRST_RECORDS: usize = 20;

/// One run, timed from its own start.
#[derive(Clone, Debug)]
pub struct Run {
    /// As announced, with the IDs that the cluster file predicts.
    pub started: RunStarted,
    pub events: Vec<Record>,
    /// The times of its first records, which tell a lab from every other.
    pub first_times: Vec<u64>,
    /// The final state.
    pub state: RunView,
}

impl Run {
    /// The time `ms` milliseconds into the run; `None` if the log has no valid start time.
    pub fn time(&self, ms: u64) -> Option<Timestamp> {
        add_ms(&self.started.at, ms)
    }

    pub fn succeeded(&self) -> bool {
        self.state.succeeded()
    }

    /// Whether the run removed the cluster.
    pub fn is_reset(&self) -> bool {
        self.state.has_reset_cluster()
    }

    /// Keeps only what the summary of a lab needs, which is about a tenth. A lab can have thousands
    /// of runs, if a timer checks its cluster.
    #[must_use]
    pub fn condensed(mut self) -> Self {
        // The table of help has the titles of tasks.
        let has_help = !self.state.help_uses().is_empty();
        let last = self.events.len().saturating_sub(1);
        let is_needed = |(index, record): &(usize, Record)| match record.event {
            _ if *index == last => true,
            Event::Planned { .. } => has_help,
            Event::StepStarted { step, .. } => step == Step::Members,
            Event::StepEnded { by, .. } => by == By::User,
            Event::StepUndone { .. }
            | Event::Viewed(_)
            | Event::Watching { .. }
            | Event::Found { .. }
            | Event::ShellMistake { .. }
            | Event::Drill { .. }
            | Event::Judged { .. } => true,
            _ => false,
        };
        let needed = self.events.into_iter().enumerate().filter(is_needed);
        self.events = needed.map(|(_, record)| record).collect();
        self.events.shrink_to_fit();

        for record in &mut self.events {
            if let Event::Planned { tasks, .. } = &mut record.event {
                tasks.iter_mut().for_each(TaskPlan::drop_scripts);
            }
        }
        self.state.condense();
        self
    }

    /// Compares tokens and addresses, because clusters can share a name, and IDs can change.
    pub fn has_same_cluster(&self, other: &RunStarted) -> bool {
        let is_shared = |address| other.members.iter().any(|m| m.address == address);
        self.started.token == other.token
            && self.started.members.iter().any(|member| is_shared(member.address))
    }
}

fn add_ms(at: &str, ms: u64) -> Option<Timestamp> {
    at.parse::<Timestamp>().ok()?.checked_add(Duration::from_millis(ms)).ok()
}

/// Splits events into runs, oldest first.
pub fn split(events: &[Record]) -> Vec<Run> {
    split_owned(events.iter().cloned())
}

fn split_owned(events: impl Iterator<Item = Record>) -> Vec<Run> {
    let mut runs: Vec<Run> = Vec::new();
    let mut start_ms = 0;
    for Record { ms, mut event } in events {
        if let Event::RunStarted(started) = &mut event {
            start_ms = if runs.is_empty() { 0 } else { ms };
            if let Some(time) = add_ms(&started.at, start_ms) {
                started.at = utc_time(time, TimeStyle::Rfc3339);
            }
            let started = (**started).clone();
            let (events, first_times) = Default::default();
            runs.push(Run { started, events, first_times, state: RunView::default() });
        }
        if let Some(run) = runs.last_mut() {
            let record = Record { ms: ms.saturating_sub(start_ms), event };
            if run.first_times.len() < FIRST_RECORDS && !adds_to_neighbor(&run.events, &record) {
                run.first_times.push(record.ms);
            }
            run.state.apply(&record);
            run.events.push(record);
        }
    }
    runs
}

/// Whether `record` only adds to its neighbor, and so has no time of its own. Counting it would change
/// the fingerprints in reports that students have already handed in.
fn adds_to_neighbor(earlier: &[Record], record: &Record) -> bool {
    match record.event {
        Event::Seen { what: Observation::Voters { .. } } | Event::MemberTransition { .. } => true,
        Event::ReleaseNotes { .. } => {
            earlier.last().is_some_and(|last| matches!(last.event, Event::Numbered { .. }))
        }
        _ => false,
    }
}

/// The run logs in a folder, oldest first.
pub(super) fn logs_in(dir: &Path) -> Vec<PathBuf> {
    let files = fs::read_dir(dir).into_iter().flatten().flatten().map(|file| file.path());
    let mut logs: Vec<_> =
        files.filter(|file| file.extension() == Some(OsStr::new("ndjson"))).collect();
    // Names start with a timestamp. Another log from the same second gets the suffix `-2`.
    logs.sort_by(|a, b| a.file_stem().cmp(&b.file_stem()));
    logs
}

/// Reads the runs of `log` and of the older logs beside it, newest first. Skips unreadable logs.
pub fn newest_first(log: &Path) -> impl Iterator<Item = Run> + use<> {
    let mut logs = log.parent().map_or_default(logs_in);
    logs.retain(|other| other.file_stem() <= log.file_stem());
    logs.into_iter()
        .rev()
        .filter_map(|log| run_log_reader::stream(&log).ok())
        .flat_map(|events| split_owned(events.map_while(Result::ok)).into_iter().rev())
}

/// Selects the newest run's lab, oldest first: the runs on its cluster since the machines were
/// fresh, or since the cluster was last reset.
pub fn lab(mut newest_first: impl Iterator<Item = Run>) -> Vec<Run> {
    let mut lab: Vec<_> = newest_first.next().into_iter().collect();
    while lab.last().is_some_and(|oldest| !oldest.state.began_on_fresh_nodes()) {
        let is_related =
            |run: &Run| lab.first().is_some_and(|newest| run.has_same_cluster(&newest.started));
        let Some(run) = newest_first.find(is_related).filter(|run| !run.is_reset()) else { break };
        lab.push(run);
    }
    lab.reverse();
    lab
}

/// The [`lab`] that the next run continues, condensed; none after a reset.
pub fn continued_lab(newest_first: impl Iterator<Item = Run>) -> Vec<Run> {
    lab(newest_first.take_while(|run| !run.is_reset()).map(Run::condensed))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::record::Intent;

    const SETUP: &str = include_str!("../../../tests/fixtures/screens/healthy.ndjson");
    const CHECK: &str = include_str!("../../../tests/fixtures/screens/agrees.ndjson");

    #[test]
    fn a_later_run_in_a_log_is_timed_from_its_own_start() {
        let first: Vec<Record> = SETUP.lines().map(|l| serde_json::from_str(l).unwrap()).collect();
        let second = first.iter().map(|s| Record { ms: s.ms + 90_000, ..s.clone() });
        let runs = split(&first.iter().cloned().chain(second).collect::<Vec<_>>());
        assert_eq!(runs.len(), 2);
        assert_eq!(runs[1].state.judged_ms, runs[0].state.judged_ms);
        assert_eq!(runs[1].time(0), runs[0].time(90_000));
    }

    #[test]
    fn a_lab_reaches_back_to_fresh_machines_or_a_reset_and_skips_other_clusters() {
        let check = &CHECK.replace(
            r#""is_running":false,"there":[],"traces":[]"#,
            r#""is_running":true,"traces":[{"kind":"process"}]"#,
        )[..];
        let reset = check.replace(r#""intent":"check""#, r#""intent":"reset""#);
        let other = check.replace("198.18.", "198.19.");
        for (logs, expected) in [
            (vec![SETUP, check, check], vec![Intent::Up, Intent::Check, Intent::Check]),
            (vec![SETUP, check, SETUP, check], vec![Intent::Up, Intent::Check]),
            (vec![SETUP, &other, "no log", check], vec![Intent::Up, Intent::Check]),
            (vec![SETUP, &reset, check], vec![Intent::Check]),
            (vec![SETUP, &reset], vec![Intent::Up, Intent::Reset]),
        ] {
            let dir = tempfile::tempdir().unwrap();
            let path = |nth: usize| dir.path().join(format!("2026112{nth}T120000Z.ndjson"));
            for (nth, log) in logs.iter().chain([&SETUP]).enumerate() {
                fs::write(path(nth), log).unwrap();
            }
            let lab = lab(newest_first(&path(logs.len() - 1)));
            assert_eq!(lab.iter().map(|run| run.started.intent).collect::<Vec<_>>(), expected);
        }
    }
}
