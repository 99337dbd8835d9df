//! Guided mode: explains each step of the plan, and waits for the user before it runs.

mod change;
pub(crate) mod view;

use std::mem::{Discriminant, discriminant};

use ratatui::buffer::Buffer;

use crate::{
    base::words::number,
    cluster::MemberName,
    logic::{
        record::{Event, Intent, Record, guidance::Pause},
        run_view::node::{Link, NodeState},
        script::Step,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            Context, Controls, Destination, Focus, Form, HandOver, Overlay, Page, PageId,
            StepStatus, breadcrumbs, dialog::shared::SharedDialog,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        run::{
            Effect, Pacing, hand_over,
            widgets::{
                lesson, quorum,
                step_panels::{manual_watch, start_waits},
            },
        },
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Guided {
    /// The step shown; `None` for the current one.
    pub step: Option<Step>,
    pub focus: Focus<Discriminant<GuidedChoice>>,
    /// The user has begun a change by hand, and waits for the engine to report its first part: the
    /// step to do, and on which nodes.
    awaits_part: bool,
    visit: Visit,
    /// The screen closes once the run has stopped.
    pub(crate) is_quitting: bool,
}

/// If the setup was begun earlier, the nodes are probed for the first step that is not done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Visit {
    #[default]
    First,
    /// The checklist that the user has left opens once the probes have answered.
    Resuming,
    Resumed,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GuidedChoice {
    /// Run the step on these nodes.
    Run(Vec<MemberName>),
    /// Run the step on this node, before the others.
    TryOn(MemberName),
    /// Do the step by hand on this node.
    ByHand(MemberName),
    /// Run this change to an existing cluster, or what is left of it.
    RunChange(usize),
    /// Do this change by hand, part by part.
    BeginByHand(usize),
    /// Show the lesson of the next step.
    Next(Step),
    /// Run all remaining steps without waiting.
    RunRemaining,
}

impl GuidedChoice {
    fn enter_label(&self) -> &'static str {
        match self {
            Self::Run(_) | Self::TryOn(_) | Self::RunChange(_) => "run",
            Self::ByHand(_) | Self::BeginByHand(_) => "do it by hand",
            Self::Next(_) => "next step",
            Self::RunRemaining => "run all",
        }
    }

    pub(crate) fn is_by_hand(&self) -> bool {
        matches!(self, Self::ByHand(_) | Self::BeginByHand(_))
    }

    /// The sentence about this choice, unless the step has a more specific one.
    fn usual_hint(&self) -> &'static str {
        match self {
            Self::RunRemaining => "Runs to the end without waiting. p pauses.",
            _ => "Nothing happens until you press Enter.",
        }
    }
}

impl Guided {
    /// The step shown; Verify once all steps are done.
    pub fn step(&self, cx: &Context) -> Step {
        if is_change(cx) {
            return change::step(cx);
        }
        let current = self.step.or_else(|| cx.step());
        current.unwrap_or(Step::Verify)
    }

    /// The choices, the most likely one first.
    pub fn choices(&self, cx: &Context) -> Vec<GuidedChoice> {
        if is_change(cx) {
            return change::choices(cx);
        }

        let step = self.step(cx);
        let pending: Vec<_> = cx.run.nodes.iter().filter(|node| !node.is_past(step)).collect();
        if pending.is_empty() {
            choices_after(cx, step)
        } else if self.is_running(cx) || self.is_checking(cx) {
            Vec::new()
        } else {
            choices_before(cx, step, &pending)
        }
    }

    pub(crate) fn selected(&self, cx: &Context, pacing: &Pacing) -> Option<GuidedChoice> {
        let kind = self.focused(cx, pacing)?;
        self.choices(cx).into_iter().find(|choice| discriminant(choice) == kind)
    }

    /// Whether quorate is running the step shown, or undoing one. Work by hand does not count.
    pub fn is_running(&self, cx: &Context) -> bool {
        if is_change(cx) {
            return cx.run.guidance.pause().is_none();
        }

        if cx.run.is_followed {
            return !hand_over::is_idle(cx);
        }

        let step = self.step(cx);
        cx.run.nodes.iter().any(|node| node.undoing.is_some() || runs_step(node, step))
    }

    /// Whether the probes have yet to tell if the step shown was done on an earlier visit.
    fn is_checking(&self, cx: &Context) -> bool {
        let step = self.step(cx);
        self.visit != Visit::First
            && self.step.is_none()
            && step.has_tasks()
            && cx.run.nodes.iter().any(|node| awaits_probe(cx, node, step))
    }

    /// The node that `u` undoes: the selected one, or else the first that has done the step.
    fn undo_node(&self, cx: &Context) -> Option<usize> {
        let step = self.step(cx);
        let undoable =
            step.has_tasks() && step != Step::Reset && !cx.run.was_running && !is_change(cx);
        if !undoable || !cx.running() || self.is_running(cx) {
            return None;
        }

        if cx.selected().is_some_and(|node| node.is_past(step)) {
            Some(cx.node)
        } else {
            cx.run.nodes.iter().position(|node| node.is_past(step))
        }
    }

    /// Opens a shell on the node offered for work by hand, or else on the selected one.
    fn shell(&self, cx: &Context) -> Option<Effect> {
        let manual_node = self.choices(cx).into_iter().find_map(|choice| match choice {
            GuidedChoice::ByHand(node) => Some(node),
            _ => None,
        });
        let node = manual_node.or_else(|| cx.selected().map(|n| n.plan.name.clone()))?;
        Some(Effect::Open(Destination::ByHand { node, step: self.step(cx) }))
    }

    /// Opens the commands of the step shown, or of the first step with commands. If the selected
    /// node has no tasks for that step yet, a probe makes the engine plan them.
    pub(crate) fn show_commands(&self, cx: &mut Context, pacing: &Pacing) -> Vec<Effect> {
        cx.open_overlay(Overlay::Script);
        if is_change(cx) || self.is_running(cx) {
            return Vec::new();
        }

        let Some(step) = self.commands_step(cx, pacing) else { return Vec::new() };
        let Some(node) = cx.selected() else { return Vec::new() };
        if node.tasks.iter().any(|task| task.plan.id.step == step) {
            return Vec::new();
        }
        vec![Effect::Send(RunCommand::Probe { nodes: vec![node.plan.name.clone()], step })]
    }

    /// Resets the menu at each pause, and opens the shell once the first part of a change is known.
    pub(crate) fn on_record(&mut self, cx: &mut Context, record: &Record) -> Option<Effect> {
        if cx.page != PageId::Guided {
            return None;
        }

        if self.visit == Visit::Resuming && !self.is_checking(cx) {
            self.visit = Visit::Resumed;
            let step = self.step(cx);
            if let Some(node) = unfinished_node(cx) {
                return Some(Effect::Open(Destination::ByHand { node, step }));
            }
        }

        let Event::Paused { pause: Some(pause) } = &record.event else {
            if matches!(record.event, Event::TaskStarted { .. }) && cx.overlay.is_none() {
                cx.select_busy_node();
            }
            return None;
        };

        let awaits_part = std::mem::take(self).awaits_part;
        let part = Pause::change(pause)?.part.as_ref()?;
        let node = part.nodes.first()?.clone();
        if !cx.is_node_picked {
            cx.node = cx.run.nodes.iter().position(|n| n.plan.name == node).unwrap_or(cx.node);
        }
        awaits_part.then_some(Effect::Open(Destination::ByHand { node, step: part.step }))
    }

    fn run_choice(&mut self, cx: &mut Context, choice: GuidedChoice) -> Vec<Effect> {
        let is_node_picked = std::mem::take(&mut cx.is_node_picked);
        let step = self.step(cx);
        match choice {
            GuidedChoice::Run(nodes) => {
                self.step = Some(step);
                let first = nodes.first().cloned();
                let index = cx.run.nodes.iter().position(|n| Some(&n.plan.name) == first.as_ref());
                cx.node = index.unwrap_or(cx.node);
                vec![Effect::HandOver(HandOver::Until { nodes, step })]
            }
            GuidedChoice::TryOn(node) => self.run_choice(cx, GuidedChoice::Run(vec![node])),
            GuidedChoice::ByHand(node) => vec![Effect::Open(Destination::ByHand { node, step })],
            GuidedChoice::RunChange(serial) | GuidedChoice::BeginByHand(serial) => {
                self.awaits_part = matches!(choice, GuidedChoice::BeginByHand(_));
                vec![Effect::Send(RunCommand::RunChange { serial, by_hand: self.awaits_part })]
            }
            GuidedChoice::Next(next) => {
                self.step = Some(next);
                // The selection has followed quorate's work, and the handout begins on the first node.
                if !is_node_picked {
                    cx.node = 0;
                }
                Vec::from_iter(follow_student(cx))
            }
            GuidedChoice::RunRemaining => vec![Effect::HandOver(HandOver::Rest)],
        }
    }

    /// The status line of a setup: the step's progress, or else what the selected choice does.
    fn step_status(&self, cx: &Context, pacing: &Pacing) -> String {
        let step = self.step(cx);
        let done = cx.run.nodes.iter().filter(|node| node.is_past(step)).count();
        let total = cx.run.nodes.len();
        if done == total {
            return match total {
                1 => format!("{}: done and checked.", step.title()),
                _ => format!("{}: done and checked on all {} nodes.", step.title(), number(total)),
            };
        }

        if self.is_running(cx) {
            let meaning = if step == Step::Start { quorum::meaning(&cx.cluster()) } else { "" };
            let status = format!("Running. {done} of {total} done.");
            let full = format!("{status} {meaning}");
            return if meaning.is_empty() || full.len() > 78 { status } else { full };
        }

        let choice = self.selected(cx, pacing);
        choice.map_or_default(|choice| view::hint(cx, step, &choice))
    }
}

impl Form<Pacing> for Guided {
    type Id = Discriminant<GuidedChoice>;

    fn controls(&self, cx: &Context, _: &Pacing) -> Controls<Self::Id> {
        let mut controls = Controls::new().stepwise().picker(cx.run.nodes.len(), cx.node);
        for choice in self.choices(cx) {
            let label =
                if is_change(cx) { change::label(cx, &choice) } else { view::label(cx, &choice) };
            controls = controls.button(discriminant(&choice), label);
        }
        controls
    }

    fn activate(&mut self, cx: &mut Context, pacing: &mut Pacing, _: &Self::Id) -> Vec<Effect> {
        let Some(choice) = self.selected(cx, pacing) else { return Vec::new() };
        let is_first = self.choices(cx).first() == Some(&choice);
        if is_first && let Some(reason) = cx.additions.hold {
            cx.notice = Some(reason.to_owned());
            return Vec::new();
        }

        self.focus.reset();
        self.run_choice(cx, choice)
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<Pacing> for Guided {
    fn key_hints(&self, cx: &Context, pacing: &Pacing) -> Vec<KeyHint> {
        let choices = self.choices(cx);
        let mut key_hints = navigation_hints(self.selected(cx, pacing).as_ref());

        if self.undo_node(cx).is_some() {
            key_hints.push(KeyHint::new(&[Command::Undo], "undo"));
        }
        if self.step(cx) == Step::Configure && !cx.run.files.is_empty() {
            key_hints.push(KeyHint::new(&[Command::Diffs], "file"));
        }
        // The commands of a change are built when it begins.
        if cx.run.guidance.paused_change().is_none_or(|change| change.part.is_some()) {
            let label = if cx.hides_commands() { "" } else { "commands" };
            key_hints.push(KeyHint::new(&[Command::Script], label));
        }

        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        if cx.capabilities.shell && (!is_change(cx) || cx.run.guidance.part().is_some()) {
            key_hints.push(KeyHint::new(&[Command::Shell], "shell"));
        }
        if !choices.is_empty() {
            key_hints.push(KeyHint::new(&[Command::Log], "log"));
        }

        key_hints.push(KeyHint::new(
            &[Command::Quit],
            if hand_over::is_idle(cx) { "quit" } else { "stop" },
        ));
        key_hints
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        _: &mut Pacing,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Shell => return self.shell(cx).into_iter().collect(),
            Command::Undo => {
                if let Some(node) = self.undo_node(cx) {
                    cx.node = node;
                    return vec![Effect::AskShared(SharedDialog::Undo {
                        node,
                        step: self.step(cx),
                    })];
                }
            }
            Command::Quit | Command::Interrupt if hand_over::is_idle(cx) => {
                self.is_quitting = true;
                return vec![Effect::Send(RunCommand::Stop { at_once: false })];
            }
            Command::Quit | Command::Interrupt => {
                return vec![Effect::AskShared(SharedDialog::Stop)];
            }
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, cx: &Context, pacing: &Pacing) -> bool {
        let choice = self.selected(cx, pacing);
        !matches!(choice, None | Some(GuidedChoice::Next(_)))
    }

    fn status_line(&self, cx: &Context, pacing: &Pacing) -> String {
        if cx.run.is_finishing_first {
            return "Finishing first: a stop here would leave members down. Ctrl-C stops now."
                .to_owned();
        }
        if cx.run.is_stopping {
            return "Stopping after the current change. Ctrl-C stops now.".to_owned();
        }

        if is_change(cx) {
            return change::status_line(cx, self.selected(cx, pacing).as_ref());
        }
        if self.is_checking(cx) {
            return "Checking what is done already.".to_owned();
        }
        self.step_status(cx, pacing)
    }

    fn draw(&self, cx: &Context, _: &Pacing, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        if is_change(cx) {
            change::draw(cx, theme, parts.body, buf);
        } else {
            view::draw(self, cx, theme, parts.body, buf);
        }
    }

    fn fills_window(&self, _: &Context, _: &Pacing) -> bool {
        true
    }

    fn shows_lesson(&self, cx: &Context, _: &Pacing) -> bool {
        cx.run.changes.is_empty()
    }

    fn commands_step(&self, cx: &Context, _: &Pacing) -> Option<Step> {
        if is_change(cx) {
            return cx.run.guidance.part().map(|part| part.step);
        }
        Some(self.step(cx).max(Step::Certificates)).filter(|step| step.has_tasks())
    }

    fn sidebar_title(&self, _: &Context, _: &Pacing) -> String {
        "More about this step".to_owned()
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        pacing: &Pacing,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        lesson::draw(cx, self.lesson(cx, pacing), theme, writer, false);
    }

    fn on_open(&mut self, cx: &mut Context, pacing: &mut Pacing) -> Vec<Effect> {
        *self = Self::default();
        let effects = if cx.run.guidance.pause().is_some() {
            Vec::new()
        } else if cx.run.is_confirmed() {
            let pause = pacing.pause_after_step(cx);
            let is_before_setup = cx.run.starts_over() && pacing.run_until == Some(Step::Preflight);
            self.step = if is_before_setup { pacing.run_until } else { cx.step() };
            pause
        } else if is_setup_begun(cx) {
            self.visit = Visit::Resuming;
            let nodes = cx.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
            let probe = Effect::Send(RunCommand::Probe { nodes, step: Step::Certificates });
            vec![follow_student(cx).unwrap_or(probe)]
        } else {
            // Preflight has already run, but its lesson has not been shown yet.
            self.step = Some(Step::Preflight);
            Vec::new()
        };

        // Guided mode waits after each step anyway, so there is no pause to end.
        pacing.run_until = None;
        effects
    }

    /// Marks the step shown, even if it is done: the next one begins when the user says so.
    fn breadcrumbs(&self, cx: &Context, _: &Pacing) -> Vec<(StepStatus, &'static str)> {
        if is_change(cx) {
            return breadcrumbs::for_run(cx);
        }
        let resumed = if self.is_checking(cx) { cx.resumed_step() } else { None };
        breadcrumbs::for_steps(cx, resumed.max(Some(self.step(cx))))
    }

    fn lesson(&self, cx: &Context, _: &Pacing) -> Option<Step> {
        Some(self.step(cx))
    }
}

/// In a lab, the engine watches all nodes, because the student may work in a terminal of their own.
fn follow_student(cx: &Context) -> Option<Effect> {
    let is_due = cx.is_lab() && cx.run.has_intent(Intent::Up) && !cx.run.is_followed;
    let node = cx.selected().filter(|_| is_due)?;
    Some(Effect::Send(RunCommand::Follow(node.plan.name.clone())))
}

/// The hints for Enter and the arrows. A running step has no `selected` choice.
fn navigation_hints(selected: Option<&GuidedChoice>) -> Vec<KeyHint> {
    match selected {
        Some(choice) => vec![
            KeyHint::new(&[Command::Enter], choice.enter_label()),
            KeyHint::new(&[Command::Left, Command::Right], "choose"),
            KeyHint::arrows_up_down("").with_help(&["previous node", "next node"]),
        ],
        None => vec![
            KeyHint::arrows_up_down("node"),
            KeyHint::new(&[Command::Log], "log"),
            KeyHint::new(&[Command::Enter], "").with_help(&["log"]),
        ],
    }
}

/// The choices while the `pending` nodes have yet to do `step`.
fn choices_before(cx: &Context, step: Step, pending: &[&NodeState]) -> Vec<GuidedChoice> {
    let Some(first) = pending.first() else { return Vec::new() };

    // A member that waits for the others has already been started.
    let is_waiting = |node: &NodeState| step == Step::Start && start_waits(node);
    let idle: Vec<_> = pending.iter().copied().filter(|node| !is_waiting(node)).collect();
    let nodes = if idle.is_empty() { pending } else { &idle };
    let names = nodes.iter().map(|node| node.plan.name.clone()).collect();
    let mut choices = vec![GuidedChoice::Run(names)];

    // One member alone never becomes ready, so the last two steps run on all nodes.
    if !cx.is_lab()
        && pending.len() == cx.run.nodes.len()
        && pending.len() > 1
        && !matches!(step, Step::Start | Step::Verify)
    {
        choices.push(GuidedChoice::TryOn(first.plan.name.clone()));
    }

    if cx.capabilities.shell && step != Step::Preflight {
        let node = cx.selected().unwrap_or(first);
        let is_first = cx.requires_by_hand(step) || !cx.lab_work().steps.is_empty();
        let position = if is_first { 0 } else { choices.len() };
        choices.insert(position, GuidedChoice::ByHand(node.plan.name.clone()));
    }

    choices.push(GuidedChoice::RunRemaining);
    choices
}

/// The choices once all nodes have done `step`.
fn choices_after(cx: &Context, step: Step) -> Vec<GuidedChoice> {
    match steps(cx).iter().skip_while(|planned| **planned != step).nth(1) {
        Some(next) => vec![GuidedChoice::Next(*next), GuidedChoice::RunRemaining],
        None => vec![GuidedChoice::RunRemaining],
    }
}

/// Whether quorate itself is running `step` on the node.
fn runs_step(node: &NodeState, step: Step) -> bool {
    node.step == Some(step) && manual_watch(node, step).is_none() && node.outcome(step).is_none()
}

/// Whether the node is reachable, and its probes have yet to tell if `step` is done.
fn awaits_probe(cx: &Context, node: &NodeState, step: Step) -> bool {
    let name = &node.plan.name;
    let is_checked = cx.run.guidance.checklist(name, step).is_some_and(|list| list.is_checked);
    let is_open =
        node.tasks.iter().any(|task| cx.run.is_planned(name, step, task) && !task.has_passed);
    let has_answered = node.outcome(step).is_some() || (is_checked && is_open);
    !has_answered && !node.failed() && !matches!(node.link, Link::Lost(_))
}

/// Whether the plan consists of changes to an existing cluster.
fn is_change(cx: &Context) -> bool {
    !cx.run.changes.is_empty()
}

/// Whether an earlier run, or the user, has begun the setup.
fn is_setup_begun(cx: &Context) -> bool {
    let mut surveys = cx.run.nodes.iter().filter_map(|node| node.seen.as_ref());
    cx.run.has_intent(Intent::Up) && !is_change(cx) && surveys.any(|seen| !seen.is_fresh())
}

/// The node that the user has left, another with a step that is begun, or else the next one.
fn unfinished_node(cx: &Context) -> Option<MemberName> {
    let work = cx.lab_work();
    let begun = work.unfinished().next().map(|(node, _)| node);
    let next = work.unfinished_nodes().pop_first().filter(|_| !work.steps.is_empty());
    let last = work.last_node.as_ref().filter(|node| work.unfinished_nodes().contains(node));
    last.or(begun).or(next).cloned()
}

fn steps(cx: &Context) -> &[Step] {
    cx.run.started.as_ref().map_or(&[], |started| &started.steps)
}

/// Finds a node that has finished `step`, preferring one done by hand. The flag is set if it was.
pub fn first_node_done(cx: &Context, step: Step) -> Option<(&MemberName, bool)> {
    let mut nodes: Vec<_> = cx.run.nodes.iter().filter(|n| n.is_past(step)).collect();
    nodes.sort_by_key(|n| !n.by_hand.contains(&step));
    nodes.first().map(|n| (&n.plan.name, n.by_hand.contains(&step)))
}
