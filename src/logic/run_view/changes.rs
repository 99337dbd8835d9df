//! The progress of the changes to an existing cluster, and the status of its voting members.

use std::collections::BTreeMap;

use super::{node::NodeState, voting};
use crate::{
    cluster::MemberName,
    logic::{
        record::{
            Event, Observation, StepOutcome,
            change::{PlannedChange, Voter},
        },
        script::{Step, TaskId, task_name},
    },
};

/// Empty for a new cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Changes {
    /// In the order in which they ran, or will run.
    rows: Vec<ChangeRow>,
    voters: Vec<Voter>,
    phase: Phase,
    busy_node: Option<MemberName>,
    subject: Option<MemberName>,
    /// When each change began, by its number, and the count of members then.
    starts: BTreeMap<usize, (u64, String)>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Phase {
    #[default]
    Review,
    Changing,
    Verifying,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeRow {
    pub change: PlannedChange,
    pub status: ChangeStatus,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeStatus {
    Pending,
    Running {
        since_ms: u64,
    },
    Done {
        /// `None` if the log has not seen the change begin.
        took_ms: Option<u64>,
    },
    /// The cluster matched its file without this change.
    NotNeeded,
}

impl ChangeRow {
    pub fn is_done(&self) -> bool {
        matches!(self.status, ChangeStatus::Done { .. })
    }

    pub fn is_finished(&self) -> bool {
        matches!(self.status, ChangeStatus::Done { .. } | ChangeStatus::NotNeeded)
    }
}

impl Changes {
    pub fn rows(&self) -> &[ChangeRow] {
        &self.rows
    }

    pub fn len(&self) -> usize {
        self.rows.len()
    }

    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// The running change and its number, counted from 1.
    pub fn current(&self) -> Option<(usize, &ChangeRow)> {
        let mut numbered = (1..).zip(&self.rows);
        numbered.find(|(_, row)| matches!(row.status, ChangeStatus::Running { .. }))
    }

    /// When each change began, by its number, and [the count](Self::describe_count) then.
    pub fn starts(&self) -> &BTreeMap<usize, (u64, String)> {
        &self.starts
    }

    /// Whether the changes are over, and all nodes are being checked.
    pub fn is_verifying(&self) -> bool {
        self.phase == Phase::Verifying
    }

    /// The node that last began to change something.
    pub fn busy_node(&self) -> Option<&MemberName> {
        self.busy_node.as_ref()
    }

    /// The node that the latest task is about. This differs from [`Self::busy_node`] if the task
    /// adds, promotes or removes a member, because such a task runs on another member.
    pub fn subject(&self) -> Option<&MemberName> {
        self.subject.as_ref()
    }

    pub fn voters(&self) -> &[Voter] {
        &self.voters
    }

    /// Whether a voter counts as up. One that answers without a quorum counts only while no voter
    /// serves; otherwise it must be cut off from those that do.
    pub fn is_up(&self, voter: &Voter) -> bool {
        voting::is_up(&self.voters, voter)
    }

    /// Whether the voters that serve requests make a quorum.
    pub fn has_quorum(&self) -> bool {
        voting::has_quorum(&self.voters)
    }

    /// The count as `4 of 5 up, 3 needed`.
    pub fn describe_count(&self) -> String {
        voting::describe_count(&self.voters)
    }

    pub(super) fn apply(&mut self, ms: u64, nodes: &[NodeState], event: &Event) {
        match event {
            Event::Seen { what: Observation::Voters { voters } } => self.voters.clone_from(voters),
            Event::Seen { what: Observation::Changes { remaining, finished, .. } } => {
                self.update(ms, remaining, finished);
            }
            _ if self.is_empty() => {}
            Event::Confirmed => self.phase = Phase::Changing,
            Event::TaskStarted { node, task } => self.start_task(nodes, node, task),
            Event::MemberTransition { node, transition } => {
                voting::apply_transition(&mut self.voters, node, *transition);
            }
            Event::StepEnded { node, step: Step::Start, outcome: StepOutcome::Done, .. } => {
                voting::finish_start(&mut self.voters, node);
            }
            Event::StepStarted { step: Step::Verify, .. } => {
                self.phase = Phase::Verifying;
                for row in self.rows.iter_mut().filter(|row| !row.is_finished()) {
                    row.status = ChangeStatus::Pending;
                }
            }
            _ => {}
        }
    }

    /// A change that is no longer among the `remaining` ones has finished, or was not needed.
    fn update(&mut self, ms: u64, remaining: &[PlannedChange], finished: &[usize]) {
        let running = self.current().map(|(_, row)| (row.change.serial, row.status));
        let has_begun = self.phase != Phase::Review;

        let is_open =
            |row: &ChangeRow| remaining.iter().any(|open| open.serial == row.change.serial);
        self.rows.retain(|row| has_begun && !is_open(row));
        for row in &mut self.rows {
            row.status = match row.status {
                ChangeStatus::Running { since_ms } => {
                    ChangeStatus::Done { took_ms: Some(ms.saturating_sub(since_ms)) }
                }
                ChangeStatus::Pending if finished.contains(&row.change.serial) => {
                    ChangeStatus::Done { took_ms: None }
                }
                ChangeStatus::Pending => ChangeStatus::NotNeeded,
                status => status,
            };
        }

        for (index, change) in remaining.iter().enumerate() {
            let status = match running {
                _ if index > 0 || !has_begun => ChangeStatus::Pending,
                Some((serial, status)) if serial == change.serial => status,
                _ => ChangeStatus::Running { since_ms: ms },
            };
            self.rows.push(ChangeRow { change: change.clone(), status });
        }

        if let Some((number, _)) = self.current() {
            let count = self.describe_count();
            self.starts.entry(number).or_insert((ms, count));
        }
        if has_begun {
            self.phase = if remaining.is_empty() { Phase::Verifying } else { Phase::Changing };
        }
    }

    /// Restarts the timer of the running change, so that a pause before the change does not count
    /// toward its duration.
    pub(super) fn restart_clock(&mut self, ms: u64) {
        for row in &mut self.rows {
            if let ChangeStatus::Running { since_ms } = &mut row.status {
                *since_ms = ms;
            }
        }
    }

    fn start_task(&mut self, nodes: &[NodeState], node: &MemberName, task: &TaskId) {
        // The `APPLIED` task records the cluster file on every node, so it does not show which node
        // the change is about.
        if task.name != task_name::APPLIED {
            self.subject = Some(self.target_of(nodes, task).unwrap_or(node).clone());
            self.busy_node = Some(node.clone());
        }
    }

    /// The node that a task adds, promotes or removes.
    fn target_of<'a>(&self, nodes: &'a [NodeState], task: &TaskId) -> Option<&'a MemberName> {
        let verb = task_name::verb(&task.name);
        let named = nodes.iter().map(|node| &node.plan).find(|plan| {
            [task_name::with_target(verb, &plan.name), task_name::with_target(verb, plan.id)]
                .contains(&task.name)
        });
        if let Some(plan) = named {
            return Some(&plan.name);
        }
        if verb != task_name::REMOVE {
            return None;
        }

        // A removal names the old member ID. A node that has lost its data no longer has that ID,
        // so it is matched by its name among the voters.
        let outside = nodes.iter().filter(|node| node.is_outside());
        outside
            .map(|node| &node.plan.name)
            .find(|name| self.voters.iter().any(|voter| voter.name == **name))
    }
}
