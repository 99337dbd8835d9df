//! Steps that the user does manually, while quorate only polls their probes.
//!
//! Once all probes pass, the step is credited to the user. Polling ignores barriers. A finished
//! step is still polled while its node is idle, but keeps its outcome.

use std::{collections::BTreeMap, time::Duration};

use super::{
    action::NextAction,
    progress::{ManualStep, NodeProgress, RunProgress},
};
use crate::{
    cluster::MemberName,
    diagnose::common_mistakes,
    engine::{config::RunConfig, job::Job},
    event::{By, RunEvent, Step, StepOutcome, TaskId, TaskOutcome},
    findings::Diagnosis,
    record::Entry,
    steps::{NodeContext, manual_tasks},
};

pub const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Long enough for most typed commands to finish.
pub const RECHECK_DELAY: Duration = Duration::from_millis(500);

/// Whether the user may start `step` manually on a node.
#[must_use]
pub fn may_begin(
    config: &RunConfig,
    run: &RunProgress,
    progress: &NodeProgress,
    step: Step,
) -> bool {
    let wanted = progress.manual_step.is_some_and(|watch| watch.step == step);
    wanted && config.is_mutating() && run.preflight_passed() && !run.stopping
}

/// The next check of a step that is done by hand.
#[must_use]
pub fn next_check(run: &RunProgress, progress: &NodeProgress) -> Option<NextAction> {
    let due = progress.manual_step.is_some_and(|watch| watch.due && watch.step == progress.step);
    let tasks = || progress.tasks.todo.iter().cloned().collect();
    (due && !run.stopping).then(|| NextAction::Job(Job::CheckManualStep(progress.step, tasks())))
}

/// The next check of a step that has ended, if the user still watches it.
#[must_use]
pub fn check_finished(
    config: &RunConfig,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    let step = progress
        .manual_step
        .filter(|watch| watch.due)
        .and_then(|_| progress.finished_manual_step())?;
    let Some(surveyed) = &progress.surveyed else { return Some(NextAction::Job(Job::SURVEY)) };
    let (member, files) = (config.cluster.member(name)?, config.vault.files_for(name)?);
    let tasks = manual_tasks(step, &NodeContext::new(&config.cluster, member, files, surveyed));
    Some(NextAction::Job(Job::CheckManualStep(step, tasks)))
}

impl RunProgress {
    /// Starts polling `step` on these nodes.
    pub fn watch_manual_step(&mut self, nodes: &[MemberName], step: Step) -> Vec<Entry> {
        if !step.has_hands() {
            return Vec::new();
        }
        let mut events = Vec::new();
        for node in nodes {
            let Some(progress) = self.nodes.get_mut(node) else { continue };
            if progress.step > step && !progress.ended.contains_key(&step) {
                continue;
            }
            // If the step is already in progress, an earlier check found it incomplete.
            let was_incomplete =
                progress.is_manual && progress.step == step && progress.tasks.planned;
            progress.manual_step = Some(ManualStep { step, due: true, was_incomplete });
            events.extend(progress.keep_watching(node));
        }
        events
    }

    /// Stops polling on all nodes.
    pub fn end_manual_steps(&mut self) {
        for progress in self.nodes.values_mut() {
            if progress.manual_step.take().is_some() && !progress.is_manual {
                // The user may have changed the node, so its facts are stale.
                progress.surveyed = None;
            }
        }
    }

    /// Marks all checks as due. Returns `false` if no step is being polled.
    pub fn check_again(&mut self) -> bool {
        let mut any = false;
        for watch in self.nodes.values_mut().filter_map(|progress| progress.manual_step.as_mut()) {
            watch.due = true;
            any = true;
        }
        any
    }

    /// Begins a step by hand. The node is surveyed, since the user may have changed anything.
    pub fn begin_manual_step(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        step: Step,
    ) -> Vec<Entry> {
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        debug_assert!(config.is_mutating(), "read-only runs have no manual steps");
        let watch = progress.manual_step;
        progress.go_to(step);
        (progress.manual_step, progress.is_manual, progress.surveyed) = (watch, true, None);
        vec![watch_event(node, step)]
    }
}

fn watch_event(node: &MemberName, step: Step) -> Entry {
    let probe = common_mistakes::probe(step).map(|script| script.text);
    RunEvent::Watching { node: node.clone(), step, look: probe }.into()
}

impl NodeProgress {
    #[must_use]
    pub fn is_in_manual_step(&self, step: Step) -> bool {
        self.is_manual && self.step == step && self.manual_step.is_some()
    }

    /// Whether the node has an unfinished manual step.
    #[must_use]
    pub fn has_open_manual_step(&self) -> bool {
        self.manual_step.is_some_and(|watch| !self.ended.contains_key(&watch.step))
    }

    /// The step that the user still watches, though it has ended.
    fn finished_manual_step(&self) -> Option<Step> {
        self.manual_step.map(|watch| watch.step).filter(|step| self.ended.contains_key(step))
    }

    /// Announces the watch and drops the old survey.
    pub(crate) fn keep_watching(&mut self, node: &MemberName) -> Option<Entry> {
        let step = self.finished_manual_step()?;
        self.surveyed = None;
        Some(watch_event(node, step))
    }

    /// The finished step that the user keeps watching while the node does the next one.
    pub(crate) fn kept_manual_step(&self) -> Option<ManualStep> {
        self.manual_step.filter(|_| self.finished_manual_step().is_some())
    }

    /// Records the result of a check, and ends the step if all its tasks are done.
    pub(crate) fn record_check(&mut self, node: &MemberName, all_done: bool) -> Vec<Entry> {
        let Some(watch) = &mut self.manual_step else { return Vec::new() };
        watch.due = false;
        if !self.is_manual {
            return Vec::new();
        }
        if !all_done {
            watch.was_incomplete = true;
            return Vec::new();
        }
        let was_incomplete = watch.was_incomplete;
        let ended = |task: TaskId| RunEvent::TaskEnded {
            node: node.clone(),
            task,
            outcome: TaskOutcome::Unchanged,
            took_ms: 0,
        };
        let tasks: Vec<_> =
            self.tasks.todo.iter().map(|task| ended(task.id.clone()).into()).collect();
        if self.step == Step::Verify {
            // quorate verifies the cluster itself, and then ends the step.
            let first_time =
                was_incomplete && !std::mem::replace(&mut self.verified_manually, true);
            return if first_time { tasks } else { Vec::new() };
        }
        let (outcome, by) = if was_incomplete {
            (StepOutcome::Done, By::Person)
        } else {
            (StepOutcome::Unchanged, By::Quorate)
        };
        (self.is_manual, self.surveyed) = (false, None);
        let end = self.end_step(node, outcome).into_iter().map(|entry| match entry.event {
            RunEvent::StepEnded { node, step, outcome, took_ms, .. } => {
                RunEvent::StepEnded { node, step, outcome, took_ms, by }.into()
            }
            _ => entry,
        });
        tasks.into_iter().chain(end).collect()
    }
}

/// The last probe results, kept so that only changes are reported.
#[derive(Debug, Default)]
pub struct LastProbe {
    tasks: BTreeMap<TaskId, (bool, Vec<String>)>,
    findings: Option<(Step, Vec<Diagnosis>)>,
}

impl LastProbe {
    /// Records a task's probe result, and returns whether it has changed.
    pub fn update_task(&mut self, task: &TaskId, passed: bool, output: &[String]) -> bool {
        let current = (passed, output.to_vec());
        self.tasks.insert(task.clone(), current.clone()) != Some(current)
    }

    /// Records the mistakes found in a step, and returns them if they have changed.
    pub fn update_findings(
        &mut self,
        step: Step,
        mistakes: Vec<Diagnosis>,
    ) -> Option<Vec<Diagnosis>> {
        let current = Some((step, mistakes.clone()));
        (std::mem::replace(&mut self.findings, current.clone()) != current).then_some(mistakes)
    }
}
