//! Folds a run's events into the progress of its changes to an existing cluster.
//!
//! After each survey, the engine reports every voting member as [`Observation::Quorum`], and then
//! the remaining changes as [`Observation::Changes`], the current one first. Older logs list the
//! changes only once, so their members are counted from the surveys.

pub(crate) mod voting;

use serde::{Deserialize, Serialize};

use super::{Observation, RunEvent, Step, StepOutcome, TaskId};
use crate::cluster::MemberName;

/// The name of the task in [`Step::Start`] that starts or restarts etcd.
pub(crate) const START_TASK: &str = "started";

/// The name of the task in [`Step::Configure`] that stops etcd for a restore.
pub(crate) const REPLACE_DATA_TASK: &str = "replace-data";

/// The planned changes and the cluster's voting members. Empty for a new cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ChangeProgress {
    /// In the order in which they ran, or will run.
    changes: Vec<PlannedChange>,
    voters: Vec<Voter>,
    /// The members that were reported since the changes were last listed.
    reported: Vec<Voter>,
    /// Whether `voters` comes from reports, rather than from surveys.
    has_reports: bool,
    surveyed: Vec<Voter>,
    stage: Stage,
    was_running: bool,
    busy_node: Option<MemberName>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Stage {
    #[default]
    Review,
    Changing,
    Verifying,
}

/// One numbered step of the plan.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlannedChange {
    /// One sentence, without a period. Details follow a colon.
    pub description: String,
    pub status: ChangeStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ChangeStatus {
    Pending,
    Running {
        since_ms: u64,
    },
    Done {
        /// `None` in older logs.
        took_ms: Option<u64>,
    },
    /// The cluster matched its file without this change.
    NotNeeded,
}

/// A member that counts toward the quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Voter {
    pub name: MemberName,
    pub status: VoterStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum VoterStatus {
    Serving,
    /// etcd runs, but answers no consistent read.
    Waiting,
    Starting,
    Restarting,
    Down,
}

impl PlannedChange {
    /// The description without its details.
    #[must_use]
    pub fn title(&self) -> &str {
        self.description.split_once(": ").map_or(&self.description, |(title, _)| title)
    }

    #[must_use]
    pub fn details(&self) -> &str {
        self.description.split_once(": ").map_or("", |(_, details)| details)
    }

    #[must_use]
    pub fn is_finished(&self) -> bool {
        matches!(self.status, ChangeStatus::Done { .. } | ChangeStatus::NotNeeded)
    }
}

impl ChangeProgress {
    #[must_use]
    pub fn changes(&self) -> &[PlannedChange] {
        &self.changes
    }

    #[must_use]
    pub fn len(&self) -> usize {
        self.changes.len()
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.changes.is_empty()
    }

    /// The running change and its number, counted from 1.
    #[must_use]
    pub fn current(&self) -> Option<(usize, &PlannedChange)> {
        let mut numbered = (1..).zip(&self.changes);
        numbered.find(|(_, change)| matches!(change.status, ChangeStatus::Running { .. }))
    }

    /// Whether the changes are over, and all nodes are being checked.
    #[must_use]
    pub fn is_verifying(&self) -> bool {
        self.stage == Stage::Verifying
    }

    /// Whether etcd ran on any node before the first change.
    #[must_use]
    pub fn was_running(&self) -> bool {
        self.was_running
    }

    /// The node that last began to change something.
    #[must_use]
    pub fn busy_node(&self) -> Option<&MemberName> {
        self.busy_node.as_ref()
    }

    #[must_use]
    pub fn voters(&self) -> &[Voter] {
        &self.voters
    }

    /// Whether a voter counts as up. Beside members that serve, one that only waits is cut off.
    #[must_use]
    pub fn is_up(&self, voter: &Voter) -> bool {
        voting::is_up(&self.voters, voter)
    }

    /// Whether enough voters serve for the cluster to decide.
    #[must_use]
    pub fn has_quorum(&self) -> bool {
        voting::has_quorum(&self.voters)
    }

    /// The count as `4 of 5 up, 3 needed`.
    #[must_use]
    pub fn describe_count(&self) -> String {
        voting::describe_count(&self.voters)
    }

    /// Updates the progress with the next event.
    pub fn apply(&mut self, ms: u64, event: &RunEvent) {
        match event {
            RunEvent::RunStarted(_) => *self = Self::default(),
            RunEvent::Seen { what: Observation::Node(seen) } if !self.has_reports => {
                let status = if seen.is_running { VoterStatus::Serving } else { VoterStatus::Down };
                upsert(&mut self.surveyed, &seen.node, status);
                if !self.voters.is_empty() {
                    upsert(&mut self.voters, &seen.node, status);
                }
            }
            RunEvent::Seen { what: Observation::Quorum { node, answers, decided } } => {
                let status = match (answers, decided) {
                    (true, true) => VoterStatus::Serving,
                    (true, false) => VoterStatus::Waiting,
                    (false, _) => VoterStatus::Down,
                };
                upsert(&mut self.reported, node, status);
            }
            RunEvent::Seen { what: Observation::Changes { changes } } => {
                self.count_voters();
                self.list_remaining(ms, changes);
            }
            RunEvent::Ready => {
                self.was_running = self.surveyed.iter().any(|n| n.status == VoterStatus::Serving);
            }
            RunEvent::Went if !self.is_empty() => self.stage = Stage::Changing,
            RunEvent::TaskStarted { node, task } if !self.is_empty() => self.start_task(node, task),
            RunEvent::StepEnded { node, step: Step::Start, outcome: StepOutcome::Done, .. } => {
                voting::finish_start(&mut self.voters, node);
            }
            RunEvent::StepStarted { step: Step::Verify, .. } if !self.is_empty() => {
                self.start_verifying();
            }
            _ => {}
        }
    }

    fn start_verifying(&mut self) {
        self.stage = Stage::Verifying;
        for change in self.changes.iter_mut().filter(|change| !change.is_finished()) {
            change.status = if self.has_reports {
                ChangeStatus::Pending
            } else {
                ChangeStatus::Done { took_ms: None }
            };
        }
    }

    fn count_voters(&mut self) {
        self.has_reports |= !self.reported.is_empty();
        self.voters = if self.has_reports {
            std::mem::take(&mut self.reported)
        } else {
            self.surveyed.clone()
        };
    }

    /// A change that is no longer listed has finished.
    fn list_remaining(&mut self, ms: u64, remaining: &[String]) {
        let first_open = self.changes.iter().take_while(|change| change.is_finished()).count();
        let mut open = self.changes.split_off(first_open);
        let listed = take_listed(&mut open, remaining);
        if self.stage == Stage::Review {
            self.changes = listed;
            return;
        }

        self.changes.extend(open.into_iter().map(|change| {
            let status = match change.status {
                ChangeStatus::Running { since_ms } => {
                    ChangeStatus::Done { took_ms: Some(ms.saturating_sub(since_ms)) }
                }
                _ => ChangeStatus::NotNeeded,
            };
            PlannedChange { status, ..change }
        }));

        for (index, change) in listed.into_iter().enumerate() {
            let status = match change.status {
                ChangeStatus::Pending if index == 0 => ChangeStatus::Running { since_ms: ms },
                status if index == 0 => status,
                _ => ChangeStatus::Pending,
            };
            self.changes.push(PlannedChange { status, ..change });
        }
        self.stage = if remaining.is_empty() { Stage::Verifying } else { Stage::Changing };
    }

    fn start_task(&mut self, node: &MemberName, task: &TaskId) {
        self.busy_node = Some(node.clone());
        voting::start_task(&mut self.voters, node, task);
    }
}

/// Returns the `remaining` changes, and removes them from `open`. Those that were there keep their
/// status.
fn take_listed(open: &mut Vec<PlannedChange>, remaining: &[String]) -> Vec<PlannedChange> {
    let mut listed = Vec::new();
    // Match from the end: of two equal changes, the earlier one has finished.
    for description in remaining.iter().rev() {
        let status = match open.iter().rposition(|change| change.description == *description) {
            Some(index) => open.remove(index).status,
            None => ChangeStatus::Pending,
        };
        listed.push(PlannedChange { description: description.clone(), status });
    }
    listed.reverse();
    listed
}

fn upsert(voters: &mut Vec<Voter>, name: &MemberName, status: VoterStatus) {
    match voters.iter_mut().find(|voter| voter.name == *name) {
        Some(voter) => voter.status = status,
        None => voters.push(Voter { name: name.clone(), status }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::By;

    /// One report. Each member is `+` (serves), `?` (runs without a quorum) or `-` (down).
    fn report(progress: &mut ChangeProgress, ms: u64, members: &str, remaining: &[&str]) {
        for (number, sign) in (1..).zip(members.chars()) {
            let node = format!("n{number}").parse().unwrap();
            let what = Observation::Quorum { node, answers: sign != '-', decided: sign == '+' };
            progress.apply(ms, &RunEvent::Seen { what });
        }
        let changes = remaining.iter().map(ToString::to_string).collect();
        progress.apply(ms, &RunEvent::Seen { what: Observation::Changes { changes } });
    }

    fn approved(members: &str, plan: &[&str]) -> ChangeProgress {
        let mut progress = ChangeProgress::default();
        report(&mut progress, 0, members, plan);
        progress.apply(0, &RunEvent::Went);
        progress
    }

    fn statuses(progress: &ChangeProgress) -> Vec<(&str, ChangeStatus)> {
        progress.changes().iter().map(|change| (change.title(), change.status)).collect()
    }

    #[test]
    fn changes_are_numbered_in_the_order_in_which_they_run() {
        use ChangeStatus::{Done, NotNeeded, Pending, Running};
        let mut progress = approved("+++", &["a", "b: x → y", "a", "c"]);
        assert_eq!(progress.current(), None);

        report(&mut progress, 10, "+++", &["a", "b: x → y", "a", "c"]);
        report(&mut progress, 15, "+++", &["a", "b: x → y", "a", "c"]);
        report(&mut progress, 30, "+++", &["c", "b: x → y", "a"]);
        let first = ("a", Done { took_ms: Some(20) });
        let running = ("c", Running { since_ms: 30 });
        assert_eq!(statuses(&progress), [first, running, ("b", Pending), ("a", Pending)]);
        assert_eq!(progress.current().map(|(number, _)| number), Some(2));

        report(&mut progress, 35, "+++", &[]);
        let second = ("c", Done { took_ms: Some(5) });
        assert_eq!(statuses(&progress), [first, second, ("b", NotNeeded), ("a", NotNeeded)]);
        assert!(progress.is_verifying());
    }

    #[test]
    fn the_count_is_that_of_the_last_report() {
        let mut progress = approved("+++", &["a"]);
        for (members, count, has_quorum) in [
            ("++-", "2 of 3 up, 2 needed", true),
            ("++", "2 of 2 up, 2 needed", true),
            ("+++?", "3 of 4 up, 3 needed", true),
            ("???", "3 of 3 up, 2 needed", false),
            ("?--", "1 of 3 up, 2 needed", false),
        ] {
            report(&mut progress, 1, members, &["a"]);
            assert_eq!((&*progress.describe_count(), progress.has_quorum()), (count, has_quorum));
        }
    }

    #[test]
    fn a_member_is_down_from_its_restart_until_it_serves() {
        for (members, during, after) in [("+++", "2 of 3", "3 of 3"), ("-?-", "1 of 3", "2 of 3")] {
            let mut progress = approved(members, &["a"]);
            let node: MemberName = "n1".parse().unwrap();
            let step = Step::Start;
            let task = TaskId::new(step, START_TASK);
            progress.apply(1, &RunEvent::TaskStarted { node: node.clone(), task });
            assert!(progress.describe_count().starts_with(during), "{progress:?}");

            let outcome = StepOutcome::Done;
            let by = By::Quorate;
            progress.apply(2, &RunEvent::StepEnded { node, step, outcome, took_ms: 1, by });
            assert!(progress.describe_count().starts_with(after), "{progress:?}");
            assert!(progress.has_quorum());
        }
    }
}
