//! The Cluster page after a failed run: problems, causes, changes made, and recovery actions.

pub(super) mod view;

use super::{ClusterControl, show_commands};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Fix, FixKind},
        record::{Intent, RunOutcome},
        run_view::cluster::{ClusterHealth, MemberState},
        script::Step,
        steps::install::remedy::Remedy,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        cluster::{
            ClusterDialog, ClusterJob, Effect, Live,
            fixes::{self, FixOffer},
            jobs::Artifact,
            live,
        },
        frame::{Context, Controls, Destination, Exit, JobError, ReplaySource},
        kit::{Command, KeyHint},
        run::{
            polls,
            problems::{Problem, problems},
        },
    },
};

/// The selected problem.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FailurePanel {
    /// Index into the list of problems.
    pub problem: usize,
}

/// The recovery actions, in display order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureAction {
    /// Do what a finding advises.
    Fix(FixKind),
    /// Show the steps of a repair by hand.
    Commands,
    /// Retry the failed nodes.
    Retry,
    /// Return to the wizard's list of machines.
    CorrectNodes,
    /// Use the nth remedy offered by another node, and retry the failed one.
    Remedy(usize),
    /// Open a shell on the node.
    Shell,
    /// Play the demo run, starting at the given step.
    Watch(Step),
    /// Leave without changing anything.
    Leave,
    /// Undo the run's changes on all nodes.
    UndoAll,
}

impl FailureAction {
    pub(super) fn changes_machines(self) -> bool {
        match self {
            Self::Fix(kind) => fixes::writes_files(kind),
            other => matches!(other, Self::Retry | Self::Remedy(_)),
        }
    }
}

impl FailurePanel {
    /// The problem shown, if there is one.
    pub fn problem(&self, cx: &Context) -> Option<Problem> {
        problems(cx).into_iter().nth(self.problem)
    }

    /// The node of the problem shown, if it concerns a single node.
    fn failed_node(&self, cx: &Context) -> Option<MemberName> {
        self.problem(cx)?.node
    }

    /// Fixes for the failed node that copy a file or packages from another node.
    pub fn remedies<'a>(&self, cx: &'a Context) -> &'a [Remedy] {
        let node = self.failed_node(cx);
        node.and_then(|node| cx.run.node(&node)).map_or(&[], |node| &node.remedies)
    }

    /// The available choices, in display order.
    pub fn actions(&self, cx: &Context, live: &Live) -> Vec<FailureAction> {
        if live::awaits_first_poll(cx, live) {
            return Vec::new();
        }

        let action = |offer: &FixOffer| FailureAction::Fix(offer.fix.kind());
        let (first, later): (Vec<_>, Vec<_>) =
            fixes::offers(cx, live).into_iter().partition(precedes_retry);

        let mut actions: Vec<_> = first.iter().map(action).collect();
        if self.problem(cx).is_some_and(|problem| problem.manual_repair.is_some()) {
            actions.push(FailureAction::Commands);
        }
        let is_running = !cx.engine_exited && cx.run.ended.is_none();
        if is_running || cx.capabilities.rerun {
            actions.push(FailureAction::Retry);
        }
        if cx.is_from_wizard() && can_go_back(cx) {
            actions.push(FailureAction::CorrectNodes);
        }
        actions.extend(later.iter().map(action));

        if !cx.engine_exited && !cx.run.is_over {
            actions.extend((0..self.remedies(cx).len()).map(FailureAction::Remedy));
        }
        if self.failed_node(cx).is_some() && cx.capabilities.shell {
            actions.push(FailureAction::Shell);
        }
        if cx.capabilities.archive && cx.is_lab() {
            actions.push(FailureAction::Watch(cx.step().unwrap_or(Step::Preflight)));
        }
        actions.push(FailureAction::Leave);
        if can_undo_all(cx) {
            actions.push(FailureAction::UndoAll);
        }
        actions
    }

    /// The ways to a working cluster are a list, and all other actions are buttons.
    pub(super) fn controls(&self, cx: &Context, live: &Live) -> Controls<ClusterControl> {
        let mut controls = Controls::new();
        for action in self.actions(cx, live) {
            let id = ClusterControl::Recovery(action);
            controls = match view::describe_action(self, action, cx, live) {
                (title, Some(description)) => controls.entry(id, title, description),
                (title, None) => controls.button(id, title),
            };
        }

        match problems(cx).len() {
            0 | 1 => controls,
            count => controls.picker(count, self.problem),
        }
    }

    /// Selects the failed node, so that `l` shows its log.
    pub(crate) fn select_node(&mut self, cx: &mut Context) {
        let name = self.failed_node(cx);
        let index = name.and_then(|name| cx.run.nodes.iter().position(|n| n.plan.name == name));
        cx.node = index.unwrap_or(cx.node);
    }

    pub(super) fn run(
        &mut self,
        cx: &mut Context,
        live: &mut Live,
        action: FailureAction,
    ) -> Vec<Effect> {
        match action {
            FailureAction::Fix(kind) => fixes::start(cx, live, kind),
            FailureAction::Commands => {
                show_commands(self.problem(cx).and_then(|problem| problem.manual_repair))
            }
            FailureAction::Retry => retry(cx),
            FailureAction::CorrectNodes => vec![Effect::Exit(Exit::BackToNodes)],
            FailureAction::Remedy(index) => self.remedy(cx, index),
            FailureAction::Shell => {
                self.select_node(cx);
                vec![Effect::Open(Destination::Shell)]
            }
            FailureAction::Watch(step) => {
                vec![Effect::OpenReplay(ReplaySource::Recorded(step))]
            }
            FailureAction::UndoAll => vec![Effect::Ask(ClusterDialog::undo_all(cx))],
            FailureAction::Leave => vec![Effect::Exit(Exit::Quit)],
        }
    }

    /// Starts the remedy at `index`. Packages are copied at once, because that changes nothing
    /// else. A file is shown for approval before it is written.
    fn remedy(&mut self, cx: &Context, index: usize) -> Vec<Effect> {
        let Some(node) = self.failed_node(cx) else { return Vec::new() };
        let Some(remedy) = self.remedies(cx).get(index).cloned() else { return Vec::new() };

        if let Remedy::File { .. } = remedy {
            return vec![Effect::Ask(ClusterDialog::Remedy { node, remedy })];
        }
        self.apply_remedy(node, remedy)
    }

    /// Applies the remedy, and retries the node.
    pub(crate) fn apply_remedy(&mut self, node: MemberName, remedy: Remedy) -> Vec<Effect> {
        *self = Self::default();
        vec![
            Effect::Open(Destination::ResumedRun),
            Effect::Send(RunCommand::Remedy { node, remedy }),
        ]
    }
}

impl FailurePanel {
    /// Reassures the user, unless an existing cluster has lost members.
    pub(super) fn status_line(cx: &Context) -> String {
        if cx.run.has_earlier_attempt() {
            return "The earlier etcd stays as it is until you confirm a plan.".to_owned();
        }

        let cluster = cx.cluster();
        let up = cluster.up();
        let total = cluster.voters().count();
        let needed = cluster.needed();
        let unknown = cluster.count(MemberState::Unknown);
        match cluster.health {
            ClusterHealth::Healthy | ClusterHealth::NotStarted | ClusterHealth::Forming => {}
            ClusterHealth::Degraded => {
                return format!("{up} of {total} members are up. Writes still work.");
            }
            ClusterHealth::NoQuorum if unknown > 0 => {
                return format!(
                    "At most {} of {total} members are up, and writes need {needed}.",
                    up + unknown
                );
            }
            ClusterHealth::NoQuorum if up == 0 => {
                return "No member is up: there are no reads and no writes.".to_owned();
            }
            ClusterHealth::NoQuorum if up < needed => {
                return format!("Only {up} of {total} members are up, and writes need {needed}.");
            }
            ClusterHealth::Unknown if !cx.run.was_running && cx.run.has_intent(Intent::Up) => {}
            _ => return "Nothing changes until you say go.".to_owned(),
        }

        let has_process =
            cx.run.nodes.iter().flat_map(|node| &node.seen).any(|seen| seen.is_running);
        if cx.run.ended.is_some() && (up > 0 || has_process) {
            return "etcd keeps running. Nothing changes until you say go.".to_owned();
        }
        let activity =
            if cx.run.ended.is_some() { "Nothing is running." } else { "The others wait." };
        format!("{activity} You have all the time you want.")
    }

    fn enter_label(&self, cx: &Context, selected: Option<FailureAction>) -> &'static str {
        match &selected {
            Some(FailureAction::Fix(kind)) => fixes::enter_label(*kind),
            Some(FailureAction::Commands) => "commands",
            Some(FailureAction::Retry) => "try again",
            Some(FailureAction::CorrectNodes) => "correct",
            Some(FailureAction::Remedy(index)) => match self.remedies(cx).get(*index) {
                Some(Remedy::File { .. }) => "show it",
                _ => "copy them",
            },
            Some(FailureAction::Shell) => "shell",
            Some(FailureAction::Watch(_)) => "watch",
            Some(FailureAction::UndoAll) => "undo all",
            Some(FailureAction::Leave) => "leave",
            None => "select",
        }
    }

    pub(super) fn key_hints(&self, cx: &Context, selected: Option<FailureAction>) -> Vec<KeyHint> {
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], self.enter_label(cx, selected)),
            KeyHint::arrows_up_down("choose"),
        ];
        if problems(cx).len() > 1 {
            key_hints.push(KeyHint::new(&[Command::Left, Command::Right], "next problem"));
        }

        key_hints.push(KeyHint::new(&[Command::Log], "log"));
        if cx.capabilities.shell {
            key_hints.push(KeyHint::new(&[Command::Shell], "shell"));
        }
        if cx.capabilities.save {
            key_hints.push(KeyHint::new(&[Command::Bundle], ""));
        }

        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        if can_go_back(cx) {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }
}

/// Whether the page's headline is about the cluster, so that the problem's message goes into the panel.
pub(super) fn has_cluster_headline(cx: &Context, live: &Live) -> bool {
    let awaits_members = live::awaits_first_poll(cx, live) && cx.run.has_reached_no_node();
    polls::if_unhealthy(cx).is_some() || polls::is_cut_off(cx) || awaits_members
}

pub(super) fn handle_command(command: Command) -> Vec<Effect> {
    match command {
        Command::Shell => vec![Effect::Open(Destination::Shell)],
        Command::Bundle => vec![Effect::Job(ClusterJob::SaveArtifact(Artifact::Bundle))],
        Command::Back => vec![Effect::Exit(Exit::Back)],
        Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
        _ => Vec::new(),
    }
}

fn can_undo_all(cx: &Context) -> bool {
    // Undoing a setup resets the cluster, which would destroy one that existed before the run.
    let is_setup = !cx.run.has_existing_cluster() && cx.run.final_state().is_none();
    // The same goes for an earlier attempt that is still there.
    let has_begun = cx.run.replacement_cost().is_none() || !cx.run.changed_steps().is_empty();
    cx.run.has_intent(Intent::Up)
        && is_setup
        && has_begun
        && cx.run.is_confirmed()
        && cx.capabilities.rerun
}

/// The user can return to the wizard's answers only if the run has changed nothing.
fn can_go_back(cx: &Context) -> bool {
    let is_safe = cx.is_from_cluster_page() || !cx.run.is_confirmed() || cx.run.has_nothing_to_do();
    cx.capabilities.back.is_some() && is_safe && (cx.run.ended.is_some() || cx.engine_exited)
}

/// Retries the failed nodes. If the run has ended or never began, starts it again.
fn retry(cx: &Context) -> Vec<Effect> {
    let nodes = cx.run.nodes.iter();
    let failed: Vec<_> = nodes.filter(|n| n.failed()).map(|n| n.plan.name.clone()).collect();
    let ended = matches!(cx.run.ended, Some(RunOutcome::Refused | RunOutcome::Stopped));
    if cx.engine_exited || ended || failed.is_empty() {
        return vec![Effect::Exit(Exit::Rerun)];
    }
    let retries = failed.into_iter().map(|node| Effect::Send(RunCommand::Retry(node)));
    std::iter::once(Effect::Open(Destination::ResumedRun)).chain(retries).collect()
}

/// Shows the support bundle's path, or the error.
pub(crate) fn on_bundle_saved(cx: &mut Context, result: Result<String, JobError>) {
    cx.notice = Some(match result {
        Ok(path) => format!("Support bundle saved: {path}"),
        Err(error) => format!("The support bundle was not saved: {error}."),
    });
}

/// Fixes that give up a node's data or a member come after Retry, so that Enter alone does not
/// choose them.
fn precedes_retry(offer: &FixOffer) -> bool {
    let gives_up = matches!(
        offer.fix,
        Fix::StartOver { is_unused: false, .. } | Fix::MoveAside { .. } | Fix::Replace { .. }
    );
    offer.is_advised() && !gives_up
}
