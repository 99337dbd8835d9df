//! Follows a user who sets the nodes up by hand, in any order.
//!
//! A node that quorate may not work on is in a manual step: its first unfinished one. Its other
//! steps are probed whenever something has changed there. That finds work that was done ahead, and
//! finished work that was broken again.
//!
//! A node that is not on the screen costs one short script per poll. Its checklist is due when that
//! script shows a change, and on every fifth poll. The worker skips it if the node is at rest.

use std::collections::BTreeSet;

use super::{ManualAction, ManualStep, OpenSteps, Polling};
use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, guidance::ManualMode},
        script::{Step, TaskId, task_name},
        steps::{NodeContext, setup_tasks},
    },
    runtime::engine::{
        config::RunConfig,
        job::Job,
        policy::Assists,
        scheduler::{
            NextAction,
            progress::{NodeProgress, Phase, RunProgress, TaskStage},
        },
    },
};

/// The checklist of a node that is neither selected nor changing is checked once in this many polls.
const POLLS_PER_IDLE_CHECK: usize = 5;

/// The next action of a node that has not failed, if following it needs one.
pub(crate) fn follow_user(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    if run.stopping {
        return None;
    }
    if needs_open_steps(config, run, progress) {
        return find_open_steps(config, name, progress).map(NextAction::Job);
    }
    if !run.follows(name) {
        return None;
    }

    let has_ended = progress.ended.contains_key(&progress.step);
    let step = if has_ended { progress.step.next()? } else { progress.step };
    let begins = if run.allows(name, step) {
        // quorate's own wait would time out while the user works on the other nodes.
        awaits_quorum(progress) && run.leaves_a_start_to_user()
    } else if has_ended {
        step != Step::Verify || run.all_ended(Step::Start)
    } else {
        progress.is_manual() && !progress.is_in_manual_step(step)
    };
    begins.then_some(NextAction::ByHand(ManualAction::Follow(step)))
}

fn needs_open_steps(config: &RunConfig, run: &RunProgress, progress: &NodeProgress) -> bool {
    // A student can use another terminal from Preflight on, whatever the screen shows.
    let expects_user = run.polling.selected.is_some() || config.awaits_student();
    let is_due = progress.open_steps().is_none_or(|open| open.is_due && progress.is_manual());
    expects_user && is_due && matches!(run.phase, Phase::Steps)
}

fn find_open_steps(config: &RunConfig, name: &MemberName, progress: &NodeProgress) -> Option<Job> {
    let Some(surveyed) = &progress.surveyed else { return Some(Job::SURVEY) };
    let member = config.cluster.member(name)?;
    let node = NodeContext::new(&config.cluster, member, config.vault.files_for(name)?, surveyed);

    let tasks = Step::BOOTSTRAP.into_iter().flat_map(|step| setup_tasks(step, &node));
    Some(Job::FindOpenSteps {
        tasks: tasks.filter(|task| task_name::earns_credit(&task.id)).collect(),
        only_if_changed: progress.open_steps().is_some(),
    })
}

fn awaits_quorum(progress: &NodeProgress) -> bool {
    let next = progress.tasks.todo.front();
    progress.tasks.stage == TaskStage::Probed
        && next.is_some_and(|task| task.id.name == task_name::READY)
}

fn step_before(step: Step) -> Step {
    Step::BOOTSTRAP.into_iter().rfind(|earlier| *earlier < step).unwrap_or(Step::Preflight)
}

impl RunProgress {
    /// Follows the user from now on, with `node` on their screen.
    pub fn select(&mut self, node: MemberName) -> Option<Event> {
        if let Some(watch) = self.nodes.get_mut(&node)?.manual_step_mut() {
            watch.due = true;
        }
        if matches!(self.phase, Phase::Verifying) {
            // Only Verify is left, so the other steps change nothing.
            for name in self.nodes.keys() {
                self.run_until.entry(name.clone()).or_insert(Step::Start);
            }
        }

        let is_first = self.polling.selected.replace(node).is_none();
        is_first.then_some(Event::Following)
    }

    /// Whether the run itself chooses the manual steps of this node.
    pub(super) fn follows(&self, node: &MemberName) -> bool {
        self.polling.selected.is_some()
            && matches!(self.phase, Phase::Steps | Phase::Verifying)
            && !self.allows(node, Step::Verify)
            && self.nodes.get(node).is_some_and(|progress| !progress.failed())
    }

    /// Lets quorate run the node's steps up to `step`.
    pub fn hand_over(&mut self, node: MemberName, step: Step) {
        // One step for all nodes must not take back a node that was handed over as a whole.
        if !(self.follows(&node) && self.allows(&node, step)) {
            self.run_until.insert(node, step);
        }
    }

    /// Whether the members cannot start together, because the user still has one to start.
    pub fn leaves_a_start_to_user(&self) -> bool {
        self.nodes.iter().any(|(name, node)| {
            self.follows(name)
                && !self.allows(name, Step::Start)
                && !node.ended.contains_key(&Step::Start)
        })
    }

    /// Leaves `step` to the user, and starts checking it.
    pub(super) fn follow(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        step: Step,
    ) -> Vec<Event> {
        let mode = self.manual_mode(config);
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        progress.by_hand.get_or_insert_default().step = Some(ManualStep::new(step, mode));
        progress.tasks.todo.clear();
        if let Some(open) = progress.open_steps_mut() {
            open.is_due = true;
        }

        self.run_until.insert(node.clone(), step_before(step));
        self.begin_manual_step(config, node, step)
    }

    pub fn manual_mode(&self, config: &RunConfig) -> ManualMode {
        match config.policy.assists {
            Assists::Always => ManualMode::Assist,
            Assists::WhileApplyingTasks if self.applies_tasks(config) => ManualMode::Assist,
            Assists::WhileApplyingTasks | Assists::Never => ManualMode::Watch,
        }
    }

    /// Makes the next poll run the whole checklist on the user's screen.
    pub fn request_check(&mut self) {
        self.polling.is_requested = true;
    }

    /// Marks the checks of one poll as due. Returns `false` if nothing is being polled.
    pub fn check_again(&mut self) -> bool {
        let Polling { selected, count, is_requested } = &mut self.polling;
        let is_requested = std::mem::take(is_requested);
        *count += 1;
        for (turn, (name, progress)) in (*count..).zip(&mut self.nodes) {
            if let Some(open) = progress.open_steps_mut() {
                open.is_due = selected.is_some();
            }
            if let Some(watch) = progress.manual_step_mut() {
                let is_shown = selected.as_ref().is_none_or(|selected| selected == name);
                watch.due |= is_shown || turn % POLLS_PER_IDLE_CHECK == 0;
                watch.is_requested |= is_shown && is_requested;
            }
        }
        selected.is_some() || self.is_watched()
    }

    /// Records the result of [`Job::FindOpenSteps`].
    pub(crate) fn record_open_steps(
        &mut self,
        node: &MemberName,
        found: Option<BTreeSet<Step>>,
    ) -> Vec<Event> {
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        let work = progress.by_hand.get_or_insert_default();
        let is_first = work.open_steps.is_none();
        let open = work.open_steps.get_or_insert_default();
        open.is_due = false;
        let Some(steps) = found else { return Vec::new() };
        if let Some(watch) = &mut work.step {
            watch.due = true;
        }

        if is_first {
            open.left_to_user.clone_from(&steps);
        } else if open.latest == steps {
            return Vec::new();
        }
        let before = std::mem::replace(&mut open.latest, steps.clone());
        if !is_first && let Some(broken) = steps.difference(&before).next() {
            self.return_to(node, *broken);
        }
        vec![Event::OpenSteps { node: node.clone(), steps }]
    }

    /// Reopens a finished step that the user has broken, unless the member has joined its cluster.
    fn return_to(&mut self, node: &MemberName, step: Step) {
        let Some(progress) = self.nodes.get_mut(node) else { return };
        if step >= progress.step || progress.ended.contains_key(&Step::Start) {
            return;
        }

        // quorate repeats the step only if the node is handed over right now.
        if self.run_until.get(node).is_none_or(|last| *last < progress.step) {
            self.run_until.insert(node.clone(), step_before(step));
        }
        progress.ended.retain(|ended, _| *ended < step);
        progress.go_to(step_before(step));
    }
}

impl NodeProgress {
    /// quorate has run this task, so its step no longer counts as the user's.
    pub(crate) fn take_credit(&mut self, task: &TaskId) {
        if let Some(open) = self.open_steps_mut().filter(|_| task_name::earns_credit(task)) {
            open.left_to_user.remove(&task.step);
        }
    }

    /// After an undo, the user can earn the credit for `step` and the later ones again.
    pub(crate) fn reopen_for_user(&mut self, step: Step) {
        if let Some(open) = self.open_steps_mut() {
            let undone = Step::BOOTSTRAP.into_iter().filter(|later| *later >= step);
            open.left_to_user.extend(undone.filter(|later| later.has_tasks()));
        }
    }

    pub(crate) fn forget_open_steps(&mut self) {
        if let Some(work) = &mut self.by_hand {
            work.open_steps = None;
        }
    }

    fn open_steps(&self) -> Option<&OpenSteps> {
        self.by_hand.as_ref()?.open_steps.as_ref()
    }

    fn open_steps_mut(&mut self) -> Option<&mut OpenSteps> {
        self.by_hand.as_mut()?.open_steps.as_mut()
    }
}
