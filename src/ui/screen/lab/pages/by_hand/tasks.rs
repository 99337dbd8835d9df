//! The state of the step's tasks on the selected node, as the checks have found it.

use super::{ByHand, checklist};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Finding, FindingId, placeholder},
        record::{StepOutcome, guidance::Part},
        run_view::{
            guidance::Checklist,
            node::{Link, NodeState, TaskState, WatchState},
            node_steps::StepState,
        },
        script::Step,
        training::checklist::is_listed,
    },
    ui::screen::{
        frame::Context,
        lab::{LabState, repair_shell},
        run::problems::{Problem, problems},
    },
};

impl ByHand {
    /// The node that the step is done on.
    pub fn node<'a>(&self, cx: &'a Context) -> Option<&'a NodeState> {
        cx.run.node(self.node.as_ref()?)
    }

    /// The step's tasks on this node, in order.
    pub fn tasks<'a>(&self, cx: &'a Context) -> Vec<&'a TaskState> {
        let (Some(node), Some(step)) = (self.node(cx), self.step()) else { return Vec::new() };
        node.tasks.iter().filter(|task| cx.run.is_planned(&node.plan.name, step, task)).collect()
    }

    /// The tasks on the checklist: all but quorate's own bookkeeping.
    pub fn listed_tasks<'a>(&self, cx: &'a Context) -> Vec<&'a TaskState> {
        let is_setup = cx.run.changes.is_empty();
        let mut tasks = self.tasks(cx);
        tasks.retain(|task| is_listed(&task.plan.id, self.is_automatic(cx, task), is_setup));
        tasks
    }

    pub(super) fn checklist<'a>(&self, cx: &'a Context) -> Option<&'a Checklist> {
        cx.run.guidance.checklist(self.node.as_ref()?, self.step()?)
    }

    pub(super) fn is_automatic(&self, cx: &Context, task: &TaskState) -> bool {
        self.checklist(cx).is_some_and(|checklist| checklist.is_automatic(&task.plan.id.name))
    }

    /// Whether the probe results are up to date: the node is connected, and its probes have run.
    pub(super) fn has_current_results(&self, cx: &Context) -> bool {
        let is_lost = self.node(cx).is_some_and(|node| matches!(node.link, Link::Lost(_)));
        // In a change to an existing cluster, a finished step is probed again only while the user
        // does it by hand. Otherwise, its results are stale.
        let is_past =
            !cx.run.changes.is_empty() && self.ended(cx) && self.watch_state(cx).is_none();
        !is_lost && !is_past && self.checklist(cx).is_some_and(|checklist| checklist.is_checked)
    }

    /// The first task still to do.
    pub fn open_task<'a>(&self, cx: &'a Context) -> Option<&'a TaskState> {
        let tasks = match self.step_state(cx) {
            Some(StepState::WaitsForQuorum) => self.listed_tasks(cx),
            _ => self.tasks(cx),
        };
        tasks.into_iter().find(|task| !task.has_passed)
    }

    /// The state of the checks, while the step is being checked.
    pub fn watch_state<'a>(&self, cx: &'a Context) -> Option<&'a WatchState> {
        let watch = self.node(cx)?.watch.as_ref()?;
        (Some(watch.step) == self.step() && cx.accepts_commands()).then_some(watch)
    }

    /// Whether the step has ended with all its tasks done, by hand or by quorate. In a setup by
    /// hand, only the last step counts.
    pub fn done(&self, cx: &Context, lab: &LabState) -> bool {
        // Unless the run follows the user, a replay stays at a step that is done.
        if self.is_setup() && (!self.is_replay() || cx.run.is_followed) {
            return self.step() == Some(Step::Verify)
                && cx.run.is_verified_by_hand()
                && checklist::first_mistake(self, cx).is_none();
        }

        let tasks = self.tasks(cx);
        // Verify changes nothing, so it is done as soon as every check passes.
        let finished = self.ended(cx) || self.step() == Some(Step::Verify);
        let is_step_done = finished
            && self.has_current_results(cx)
            && !tasks.is_empty()
            && tasks.iter().all(|task| task.has_passed);
        is_step_done || repair_shell::is_done(cx, lab)
    }

    /// Whether the step has succeeded or failed on this node. From then on, it is only checked.
    pub(super) fn ended(&self, cx: &Context) -> bool {
        let (Some(node), Some(step)) = (self.node(cx), self.step()) else { return false };
        // A change can take a node through the same step twice. While guided mode waits for this
        // node to do the step, its outcome is from an earlier round.
        let waits = |part: &Part| part.step == step && part.nodes.contains(&node.plan.name);
        node.outcome(step).is_some() && !cx.run.guidance.part().is_some_and(waits)
    }

    /// How long the start of this member has been waiting for the others, such as `14 s`.
    pub fn start_wait_time<'a>(&self, cx: &'a Context) -> Option<&'a str> {
        self.watch_state(cx)?;
        let mut mistakes = cx.run.mistakes(self.node.as_ref()?);
        let waiting = mistakes.find(|mistake| mistake.id() == FindingId::StartWaits)?;
        waiting.value(placeholder::duration)
    }

    /// The problems that the checks have found. A replay has those of the shell first.
    pub(super) fn problems<'a>(&self, cx: &'a Context) -> Vec<&'a Finding> {
        let Some(node) = self.node(cx) else { return Vec::new() };
        let findings = self.watch_state(cx).map_or_default(|watch| watch.mistakes.as_slice());
        let findings = findings.iter().filter(|f| f.id != FindingId::StartWaits);
        let recorded = if self.is_replay() { node.overheard.last() } else { None };
        recorded.into_iter().chain(findings).collect()
    }

    /// Why quorate's own attempt at this step has failed: on this node, or else on another.
    pub(super) fn failure(&self, cx: &Context) -> Option<Problem> {
        let step = self.step()?;
        if !cx.run.nodes.iter().any(|node| node.outcome(step) == Some(StepOutcome::Failed)) {
            return None;
        }
        problems(cx).into_iter().min_by_key(|problem| problem.node != self.node)
    }

    /// The members that a change has yet to start, if this one is waiting for them.
    pub fn unstarted_peers(&self, cx: &Context) -> Vec<MemberName> {
        if self.start_wait_time(cx).is_none() {
            return Vec::new();
        }
        let part = cx.run.guidance.part().filter(|part| part.step == Step::Start);
        let nodes = part.into_iter().flat_map(|part| &part.nodes);
        nodes.filter(|node| Some(*node) != self.node.as_ref()).cloned().collect()
    }

    /// The step that `u` undoes: the one shown, or the one before it until the user types a command.
    pub(super) fn step_to_undo(&self, cx: &Context) -> Option<Step> {
        let can_undo = cx.running() && !cx.run.was_running && cx.run.changes.is_empty();
        let step = self.step().filter(|step| can_undo && step.has_tasks())?;

        let is_untouched = self.step_state(cx) == Some(StepState::Open) && !self.has_worked_here;
        let previous =
            Step::BOOTSTRAP.into_iter().rfind(|other| *other < step && other.has_tasks());
        Some(previous.filter(|_| is_untouched).unwrap_or(step))
    }
}
