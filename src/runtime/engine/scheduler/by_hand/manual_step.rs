//! Steps that the user does by hand, while quorate polls their probes.
//!
//! Once all probes pass, the step is credited to the user. Polling ignores barriers. A finished
//! step is still polled while its node is idle, but keeps its outcome.

use super::{ManualAction, ManualStep, Polling, Turn};
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::common_mistakes,
        record::{By, Event, StepOutcome, TaskOutcome, guidance::ManualMode},
        run_view::{RunView, node::Link},
        script::{Step, Task, TaskId, task_name},
        steps::verify,
        training::manual::{self, Assistance, ShellUser},
    },
    runtime::engine::{
        config::RunConfig,
        job::Job,
        scheduler::{
            NextAction,
            progress::{NodeProgress, RunProgress},
        },
    },
};

/// Begins `step` by hand, if the user has asked for that, and the run allows it.
pub(crate) fn begin_if_requested(
    config: &RunConfig,
    run: &RunProgress,
    progress: &NodeProgress,
    step: Step,
) -> Option<NextAction> {
    let wanted = progress.manual_step().is_some_and(|watch| watch.step == step);
    let may_begin = wanted && config.is_mutating() && run.preflight_passed() && !run.stopping;
    may_begin.then_some(NextAction::ByHand(ManualAction::Begin(step)))
}

/// What a node does next for the step that the user does there, or still watches.
pub(crate) fn next_check(run: &RunProgress, progress: &NodeProgress) -> Option<NextAction> {
    let open = if run.stopping { None } else { progress.open_manual_step() };
    let watch = open.or(progress.kept_manual_step()).filter(|watch| watch.due)?;
    Some(match (&progress.surveyed, &watch.tasks, &watch.automatic) {
        (None, ..) => NextAction::Job(Job::SURVEY),
        (_, None, _) => NextAction::ByHand(ManualAction::Plan),
        (.., Some(task)) if open.is_some() => NextAction::Job(Job::Apply(Box::new(task.clone()))),
        (_, Some(tasks), _) => NextAction::Job(Job::CheckManualStep {
            step: watch.step,
            tasks: tasks.clone(),
            fingerprint: watch.fingerprint.clone().filter(|_| !watch.is_requested).map(Box::new),
        }),
    })
}

impl ManualStep {
    pub(super) fn new(step: Step, mode: ManualMode) -> Self {
        Self {
            step,
            mode,
            tasks: None,
            fingerprint: None,
            is_requested: false,
            automatic: None,
            due: true,
            was_incomplete: false,
        }
    }
}

impl RunProgress {
    /// Starts checking `step` on these nodes.
    pub fn watch_manual_step(
        &mut self,
        nodes: &[MemberName],
        step: Step,
        mode: ManualMode,
    ) -> Vec<Event> {
        let in_round = self.round().is_some_and(|round| round.steps.contains(&step));
        let is_possible = if self.is_changing() {
            in_round && self.is_changing_by_hand()
        } else {
            step.can_be_manual()
        };
        if !is_possible {
            return Vec::new();
        }

        let mut events = Vec::new();
        for node in nodes {
            if self.follows(node) {
                continue;
            }
            let Some(progress) = self.nodes.get_mut(node) else { continue };
            let has_ended = progress.ended.contains_key(&step);
            let was_skipped = progress.step > step && !has_ended;
            if was_skipped || (has_ended && mode == ManualMode::Probe) {
                continue;
            }

            // If the step is already in progress, an earlier check found it incomplete.
            let is_begun = progress.is_manual() && progress.step == step;
            let was_incomplete = is_begun && progress.tasks.announced;
            progress.by_hand.get_or_insert_default().step =
                Some(ManualStep { was_incomplete, ..ManualStep::new(step, mode) });
            if is_begun || has_ended {
                progress.surveyed = None;
                events.push(watch_event(node, step));
            }
        }
        events
    }

    /// Checks Verify again, now that the user has listed the members.
    pub fn accept_member_list(&mut self) -> Vec<Event> {
        // The list names members that have never run, too.
        if self.nodes.values().any(|progress| progress.step < Step::Start) {
            return Vec::new();
        }

        let mut events = Vec::new();
        for (node, progress) in &mut self.nodes {
            let work = progress.by_hand.get_or_insert_default();
            if !std::mem::replace(&mut work.has_listed_members, true)
                && let Some(watch) = &mut work.step
                && watch.step == Step::Verify
            {
                watch.tasks = None;
                watch.due = true;
                progress.surveyed = None;
                events.push(watch_event(node, Step::Verify));
            }
        }
        events
    }

    /// Builds the tasks of the step that is watched.
    pub(super) fn plan_manual_step(
        &mut self,
        config: &RunConfig,
        view: &RunView,
        node: &MemberName,
    ) -> Vec<Event> {
        let Some(progress) = self.nodes.get(node) else { return Vec::new() };
        let Some(&ManualStep { step, mode, .. }) = progress.manual_step() else {
            return Vec::new();
        };
        let is_open = progress.open_manual_step().is_some();
        let has_listed_members =
            progress.by_hand.as_ref().is_some_and(|work| work.has_listed_members);
        // A step that has ended is only checked.
        let mode = if is_open { mode } else { ManualMode::Watch };
        let assistance = match mode {
            ManualMode::Assist => Assistance::Lab,
            _ if is_open && self.applies_tasks(config) => Assistance::Extras,
            _ => Assistance::None,
        };
        // A change to an existing cluster is done in a root shell, like the exercise that needs it.
        let is_lab_setup = config.lab.is_some() && self.round().is_none();
        let user = match view.node(node).map(|node| &node.link) {
            Some(Link::Up { user, .. }) if is_lab_setup => ShellUser(user),
            _ => ShellUser::ROOT,
        };

        let tasks = self.build_tasks(config, node, |context| {
            if mode == ManualMode::Probe {
                manual::automatic_tasks(step, context)
            } else {
                manual::tasks(step, context, assistance, user)
            }
        });
        let Some(mut tasks) = tasks else { return Vec::new() };
        if step == Step::Verify && has_listed_members {
            tasks = tasks.into_iter().map(verify::after_member_list).collect();
        }

        let planned = checklist_event(node, step, mode, &tasks);
        let is_setup = self.round().is_none();
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        if let Some(watch) = progress.manual_step_mut() {
            watch.tasks = Some(tasks);
            watch.fingerprint =
                is_setup.then(|| manual::checklist_fingerprint(&config.cluster, user));
        }

        if is_open && !progress.tasks.announced {
            progress.tasks.announced = true;
            vec![Event::StepStarted { node: node.clone(), step }, planned]
        } else {
            vec![planned]
        }
    }

    /// Stops polling on the nodes that the run does not follow.
    pub fn end_manual_steps(&mut self) {
        // A round surveys its nodes when the user lets it continue.
        let in_round = self.round().is_some();
        let followed: Vec<_> =
            self.nodes.keys().filter(|name| self.follows(name)).cloned().collect();
        for (_, progress) in self.nodes.iter_mut().filter(|(name, _)| !followed.contains(name)) {
            if progress.stop_watching() && !progress.is_manual() && !in_round {
                // The user may have changed the node, so its facts are stale.
                progress.surveyed = None;
            }
        }
    }

    /// Begins a step by hand. The node is surveyed, since the user may have changed anything.
    pub(super) fn begin_manual_step(
        &mut self,
        config: &RunConfig,
        node: &MemberName,
        step: Step,
    ) -> Vec<Event> {
        let Some(progress) = self.nodes.get_mut(node) else { return Vec::new() };
        debug_assert!(config.is_mutating(), "read-only runs have no manual steps");
        let watch = progress.manual_step().cloned();
        // In a round, the node has entered the step to probe it.
        if progress.step != step {
            progress.go_to(step);
        }
        let work = progress.by_hand.get_or_insert_default();
        work.step = watch;
        work.turn = Turn::User;
        progress.surveyed = None;
        vec![watch_event(node, step)]
    }
}

fn checklist_event(node: &MemberName, step: Step, mode: ManualMode, tasks: &[Task]) -> Event {
    let commands =
        tasks.iter().filter_map(|task| Some((task.id.name.clone(), task.command.clone()?)));
    let (commands, tasks) = (commands.collect(), tasks.iter().map(Task::plan).collect());
    Event::Planned { node: node.clone(), step, tasks, commands, mode: Some(mode), settings: None }
}

fn task_done_entry(node: &MemberName, task: &Task) -> Event {
    let outcome = TaskOutcome::Unchanged;
    Event::TaskEnded { node: node.clone(), task: task.id.clone(), outcome, took_ms: 0 }
}

fn watch_event(node: &MemberName, step: Step) -> Event {
    let probe = common_mistakes::probe(step).map(|script| script.text);
    Event::Watching { node: node.clone(), step, script: probe }
}

impl NodeProgress {
    pub fn is_in_manual_step(&self, step: Step) -> bool {
        let watch = self.open_manual_step();
        watch.is_some_and(|watch| watch.step == step && watch.mode != ManualMode::Probe)
    }

    /// Whether the node has an unfinished manual step.
    pub(super) fn has_open_manual_step(&self) -> bool {
        self.is_watched() && self.kept_manual_step().is_none()
    }

    /// The manual step, if the node is in it.
    fn open_manual_step(&self) -> Option<&ManualStep> {
        if !self.is_manual() || !self.has_open_manual_step() {
            return None;
        }
        self.manual_step().filter(|watch| watch.step == self.step)
    }

    /// The finished step that the user keeps watching while the node does the next one.
    fn kept_manual_step(&self) -> Option<&ManualStep> {
        self.manual_step().filter(|watch| self.ended.contains_key(&watch.step))
    }

    /// Announces the watch and drops the old survey.
    pub(crate) fn keep_watching(&mut self, node: &MemberName) -> Option<Event> {
        let step = self.kept_manual_step()?.step;
        self.surveyed = None;
        Some(watch_event(node, step))
    }

    pub(crate) fn finish_automatic_task(&mut self) {
        if let Some(watch) = self.manual_step_mut() {
            watch.automatic = None;
            watch.due = true;
        }
    }

    /// Records the result of a check, and ends the step if all its tasks are done.
    pub(crate) fn record_check(
        &mut self,
        node: &MemberName,
        open: Option<&TaskId>,
        Polling { selected, .. }: &Polling,
    ) -> Vec<Event> {
        let is_in_step = self.open_manual_step().is_some();
        let Some(work) = &mut self.by_hand else { return Vec::new() };
        // Without tasks, the result belongs to an earlier watch.
        let Some(watch) = work.step.as_mut().filter(|watch| watch.tasks.is_some()) else {
            return Vec::new();
        };
        watch.due = false;
        watch.is_requested = false;
        if !is_in_step {
            return Vec::new();
        }

        let tasks = watch.tasks.iter().flatten();
        if let Some(task) = tasks.clone().find(|task| Some(&task.id) == open) {
            let is_automatic = task_name::is_extra(&task.id.name)
                || (watch.mode == ManualMode::Assist && task.command.is_none());
            match watch.mode {
                ManualMode::Probe => work.step = None,
                _ if is_automatic => {
                    watch.automatic = Some(task.clone());
                    watch.due = true;
                }
                ManualMode::Watch | ManualMode::Assist => watch.was_incomplete = true,
            }
            return Vec::new();
        }

        let ended_tasks: Vec<_> = tasks.map(|task| task_done_entry(node, task)).collect();
        let was_incomplete = std::mem::take(&mut watch.was_incomplete);
        if watch.mode == ManualMode::Probe {
            let next = self.step.next().filter(|step| step.has_tasks());
            work.step = next.map(|step| ManualStep::new(step, ManualMode::Probe));
        }

        if self.step == Step::Verify {
            // quorate verifies the cluster itself, and then ends the step.
            let is_users_node = selected.as_ref().is_none_or(|selected| selected == node);
            let first_time =
                was_incomplete && is_users_node && !std::mem::replace(&mut work.has_verified, true);
            return if first_time { ended_tasks } else { Vec::new() };
        }
        if selected.is_some() && self.step != Step::Start {
            // The checklist moves on to the next step.
            work.step = None;
        }

        work.turn = Turn::Quorate;
        self.surveyed = None;
        // Without the open steps, a step is the user's if a check has found it incomplete.
        let ended = if was_incomplete && work.open_steps.is_none() {
            self.end_step_by(node, StepOutcome::Done, By::User)
        } else if was_incomplete || self.tasks.changed {
            self.end_step(node, StepOutcome::Done)
        } else {
            self.end_step(node, StepOutcome::Unchanged)
        };
        ended_tasks.into_iter().chain(ended).collect()
    }
}
