//! Work that the user does by hand. Its state is private to this folder.

mod follow;
mod manual_step;

use std::{collections::BTreeSet, time::Duration};

pub(super) use self::{
    follow::follow_user,
    manual_step::{begin_if_requested, next_check},
};
use super::progress::{NodeProgress, RunProgress};
use crate::{
    cluster::MemberName,
    logic::{
        record::{By, Event, StepOutcome, guidance::ManualMode},
        run_view::RunView,
        script::{Script, Step, Task},
    },
    runtime::engine::config::RunConfig,
};

pub const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Long enough for most typed commands to finish.
pub const RECHECK_DELAY: Duration = Duration::from_millis(500);

/// The user's work on one node.
#[derive(Clone, Debug, Default)]
pub struct ManualWork {
    turn: Turn,
    step: Option<ManualStep>,
    /// `None` unless the run expects a setup by hand.
    open_steps: Option<OpenSteps>,
    /// The user has verified the cluster manually. quorate still runs its own checks.
    has_verified: bool,
    /// The user has listed the members, so Verify by hand needs no test value.
    has_listed_members: bool,
}

/// Who does the node's current step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Turn {
    #[default]
    Quorate,
    User,
}

/// A step that the user does on a node, or still watches after it has ended.
#[derive(Clone, Debug)]
struct ManualStep {
    step: Step,
    mode: ManualMode,
    /// `None` until they are built from a new survey.
    tasks: Option<Vec<Task>>,
    /// `None` in a change to an existing cluster, whose checklists ask the other members too.
    fingerprint: Option<Script>,
    /// The user has entered a command, or has asked for a check, so the next one is not skipped.
    is_requested: bool,
    /// The task that quorate runs next for the user.
    automatic: Option<Task>,
    /// The next check is due.
    due: bool,
    /// An earlier check found the step incomplete.
    was_incomplete: bool,
}

/// The steps of a setup that are not done on a node.
#[derive(Clone, Debug, Default)]
struct OpenSteps {
    latest: BTreeSet<Step>,
    /// The steps that were open after Preflight, without those that quorate has worked on since.
    left_to_user: BTreeSet<Step>,
    /// The next probe is due.
    is_due: bool,
}

/// How the run polls the user's work on all nodes.
#[derive(Clone, Debug, Default)]
pub struct Polling {
    /// The node on the user's screen, once the run follows their work on all nodes.
    selected: Option<MemberName>,
    count: usize,
    /// See [`ManualStep::is_requested`]. The next poll passes it on.
    is_requested: bool,
}

#[derive(Clone, Copy, Debug)]
pub enum ManualAction {
    /// Begin a step that the user has asked to do.
    Begin(Step),
    /// Leave this step to a user whom the run follows.
    Follow(Step),
    /// Build the tasks of the step that the user does, or watches.
    Plan,
}

impl RunProgress {
    pub fn apply_manual_action(
        &mut self,
        config: &RunConfig,
        view: &RunView,
        node: &MemberName,
        action: ManualAction,
    ) -> Vec<Event> {
        match action {
            ManualAction::Begin(step) => self.begin_manual_step(config, node, step),
            ManualAction::Follow(step) => self.follow(config, node, step),
            ManualAction::Plan => self.plan_manual_step(config, view, node),
        }
    }

    /// Whether the run cannot end before the user has finished a step. A run that follows the user
    /// always has such steps, and must still report a failure.
    pub fn awaits_manual_step(&self) -> bool {
        self.polling.selected.is_none()
            && self.nodes.values().any(NodeProgress::has_open_manual_step)
    }
}

impl NodeProgress {
    /// Whether the current step is done by hand, so that quorate only checks it.
    pub fn is_manual(&self) -> bool {
        self.by_hand.as_ref().is_some_and(|work| work.turn == Turn::User)
    }

    /// Whether the user has a checklist open for this node.
    pub(super) fn is_watched(&self) -> bool {
        self.manual_step().is_some()
    }

    /// Whether the node's jobs only poll a followed user, and are no part of a step's duration.
    pub(super) fn is_only_polled(&self, polling: &Polling) -> bool {
        polling.selected.is_some() && self.is_watched()
    }

    /// Who gets the credit for the current step. Work that the user did ahead counts as a change.
    pub(super) fn credit(&self, outcome: StepOutcome) -> (StepOutcome, By) {
        let Some(work) = &self.by_hand else { return (outcome, By::Quorate) };
        let is_users_work = matches!(outcome, StepOutcome::Done | StepOutcome::Unchanged)
            && work.open_steps.as_ref().is_some_and(|open| open.left_to_user.contains(&self.step));
        if is_users_work {
            (StepOutcome::Done, By::User)
        } else if work.has_verified && self.step == Step::Verify {
            (outcome, By::User)
        } else {
            (outcome, By::Quorate)
        }
    }

    /// Call when the node enters a step. The checklist of a finished step stays open.
    pub(super) fn leave_manual_step(&mut self) {
        let Some(work) = &mut self.by_hand else { return };
        // After a manual step, the facts may be stale.
        if work.turn == Turn::User || work.step.is_some() {
            self.surveyed = None;
        }
        work.turn = Turn::Quorate;
        work.step.take_if(|watch| !self.ended.contains_key(&watch.step));
    }

    /// Closes the node's checklist, and returns whether there was one.
    pub(super) fn stop_watching(&mut self) -> bool {
        self.by_hand.as_mut().and_then(|work| work.step.take()).is_some()
    }

    fn manual_step(&self) -> Option<&ManualStep> {
        self.by_hand.as_ref()?.step.as_ref()
    }

    fn manual_step_mut(&mut self) -> Option<&mut ManualStep> {
        self.by_hand.as_mut()?.step.as_mut()
    }
}
