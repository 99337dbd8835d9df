//! Doing a step by hand: the command to type, a checklist and a shell on one screen.
//!
//! The engine probes the node. This page holds the terminal emulators, and reads their output.

mod advice;
mod checklist;
mod emulator;
mod encoding;
mod help;
mod key_hints;
mod last_command;
mod layout;
mod menu;
pub(crate) mod mode;
mod next_command;
mod progress;
mod quorum;
mod recording;
mod repair;
mod setup;
mod shell;
mod status_line;
mod tasks;
mod teaching;
pub(crate) mod terminal;
mod tutorial;
pub(crate) mod view;
mod wrong_setting;

use std::collections::BTreeMap;

use ratatui::buffer::Buffer;

pub use self::{emulator::Emulator, shell::Shell};
use self::{
    menu::MenuEntry,
    mode::{KeyOwner, Mode},
};
use crate::{
    cluster::MemberName,
    logic::{
        record::{By, Event, Hint, Intent, TaskOutcome},
        run_view::node::NodeState,
        script::Step,
        training::exercise::Repair,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            Context, Destination, Exit, Focus, HandOver, Page, PageId, StepStatus, breadcrumbs,
            dialog::shared::SharedDialog,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        lab::{
            Effect, LabState,
            exercise::help as exercise_help,
            repair_shell::{self, RepairShell},
        },
        run::{hand_over, widgets::lesson},
    },
};

/// The step being done by hand, and the shell for it.
#[derive(Debug, Default)]
pub struct ByHand {
    focus: Focus<MenuEntry>,
    /// The open menu, with its labels.
    menu: Vec<(MenuEntry, String)>,
    pub(crate) mode: Mode,
    /// `None` while the page is closed.
    pub node: Option<MemberName>,
    /// The page that Enter and Esc return to.
    pub return_to: PageId,

    pub(crate) keys: KeyOwner,
    /// The last key was the Ctrl-Y that took the focus from the shell.
    pub(crate) is_after_prefix: bool,
    /// The latest help given for the first open task.
    pub hint: Option<Hint>,
    /// The ID of the task that `hint` applies to.
    pub hinted_task: Option<String>,
    pub is_enlarged: bool,
    /// The user has entered a command since the node or the step has changed.
    has_worked_here: bool,
    read: teaching::ReadTexts,
    /// Set while the shell's screen is recorded in the run log.
    pub recording: Option<recording::Recording>,
    /// The selected node's shell.
    pub shell: Shell,
    other_shells: BTreeMap<MemberName, Shell>,
}

impl ByHand {
    /// Opens a shell on the node, and starts checking the step there.
    pub(crate) fn open(
        &mut self,
        cx: &mut Context,
        lab: &LabState,
        node: MemberName,
        step: Step,
    ) -> Vec<Effect> {
        let is_setup = cx.running() && cx.run.has_intent(Intent::Up) && cx.run.changes.is_empty();
        if is_setup && cx.page == PageId::Guided {
            return self.open_setup(cx, lab, node, step);
        }

        let hides_commands = cx.hides_commands();
        let is_recorded = cx.running() && step.can_be_manual();
        let opened = Event::ChecklistOpened { node: node.clone(), step, hides_commands };

        let mut effects = self.open_shell(cx, lab, node, Mode::Step(step));
        if is_recorded {
            effects.push(record(opened));
        }
        effects
    }

    /// Opens a shell on the selected node, with the checklist for getting its member back up.
    pub(crate) fn open_repair(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        let Some(node) = cx.selected().map(|node| node.plan.name.clone()) else {
            return Vec::new();
        };
        lab.shell = Some(RepairShell::new(node.clone()));
        self.open_shell(cx, lab, node, Mode::Repair)
            .into_iter()
            .chain(repair_shell::probe(lab))
            .collect()
    }

    /// Moves to another node during a fault, which can affect several.
    fn switch_repair(&mut self, cx: &mut Context, lab: &mut LabState, index: usize) -> Vec<Effect> {
        let Some(node) = cx.run.nodes.get(index).map(|node| node.plan.name.clone()) else {
            return Vec::new();
        };
        cx.node = index;
        lab.shell = Some(RepairShell::new(node.clone()));
        self.swap_shell(cx, lab, &node).into_iter().chain(repair_shell::probe(lab)).collect()
    }

    fn open_shell(
        &mut self,
        cx: &mut Context,
        lab: &LabState,
        node: MemberName,
        mode: Mode,
    ) -> Vec<Effect> {
        let from = std::mem::replace(&mut cx.page, PageId::ByHand);
        cx.overlay = None;
        cx.node = cx.run.nodes.iter().position(|n| n.plan.name == node).unwrap_or(cx.node);
        *self = Self { node: Some(node), mode, return_to: from, ..Self::default() };
        self.start_shell(cx, lab).into_iter().chain(self.watch(cx)).collect()
    }

    fn watch(&self, cx: &Context) -> Option<Effect> {
        let node = self.node.clone()?;
        let step = self.step()?;
        let can_watch = cx.accepts_commands() && step != Step::Preflight;
        can_watch.then(|| Effect::Send(RunCommand::Watch { nodes: vec![node], step }))
    }

    /// Called after each message, which may have changed the selected node, its step, or the room
    /// for its shell.
    pub(crate) fn catch_up(&mut self, cx: &mut Context, lab: &LabState) -> Vec<Effect> {
        if cx.page != PageId::ByHand {
            let end_of_recording = self.stop_recording();
            if end_of_recording.is_some() {
                cx.notice = Some(recording::ENDED.to_owned());
            }
            return Vec::from_iter(end_of_recording);
        }

        let mut effects = Vec::new();
        if self.is_setup() && !self.is_replay() {
            let selected = cx.selected().map(|node| &node.plan.name);
            if selected != self.node.as_ref() && cx.overlay.is_none() {
                // The arrows in the menu may go on to a further node.
                let keys = self.keys;
                effects = self.switch_to_index(cx, lab, cx.node);
                self.keys = keys;
                self.menu.clear();
                self.focus.reset();
            }
            effects.extend(self.follow_step(cx, lab));
            self.update_menu(cx, lab);
        }
        effects.extend(self.fit_shell(cx, lab));
        effects
    }

    /// Handles an event of the run. After quorate has run or undone the step, it is checked again.
    pub(crate) fn on_event(&mut self, cx: &mut Context, event: &Event) -> Vec<Effect> {
        if let Event::TaskUndone { node, outcome: TaskOutcome::Failed { .. }, .. } = event
            && cx.page == PageId::ByHand
        {
            cx.notice = Some(format!("The undo on {node} failed. F2, then l, shows the log."));
        }

        let first_open = self.open_task(cx).map(|task| task.plan.id.to_string());
        if first_open != self.hinted_task {
            self.hint = None;
            self.hinted_task = first_open;
        }

        if self.needs_recheck(cx, event) && !self.is_setup() && cx.page == PageId::ByHand {
            Vec::from_iter(self.watch(cx))
        } else {
            Vec::new()
        }
    }

    /// Whether `event` reports that quorate has run or undone work on this node.
    fn needs_recheck(&self, cx: &Context, event: &Event) -> bool {
        let is_this_node = |node: &MemberName| self.node.as_ref() == Some(node);
        match event {
            Event::StepUndone { node, .. }
            | Event::TaskUndone { node, outcome: TaskOutcome::Failed { .. }, .. } => {
                is_this_node(node)
            }
            // quorate has taken the step over, which ends the checks.
            Event::StepEnded { node, step, by: By::Quorate, .. } => {
                let is_by_quorate = self.checklist(cx).is_some_and(|list| list.mode.is_none());
                is_this_node(node) && self.step() == Some(*step) && is_by_quorate
            }
            _ => false,
        }
    }

    /// Stops the run; the screen closes once the run has ended. Asks first if quorate is at work.
    fn quit(&self, cx: &Context) -> Vec<Effect> {
        if !cx.running() {
            return vec![Effect::CloseShells, Effect::Exit(Exit::Quit)];
        }
        let is_busy =
            |node: &NodeState| node.undoing.is_some() || node.tasks.iter().any(|task| task.running);
        let is_idle = if self.is_setup() {
            hand_over::is_idle(cx)
        } else {
            cx.is_lab() && self.watch_state(cx).is_some() && !cx.run.nodes.iter().any(is_busy)
        };
        if is_idle {
            return vec![Effect::Send(RunCommand::Stop { at_once: false })];
        }
        vec![Effect::AskShared(SharedDialog::Stop)]
    }

    /// Closes the page. After a setup by hand, only quorate's own check is left.
    fn leave(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        lab.shell = None;
        let end_of_recording = self.stop_recording();
        let (page, step, was_setup) = (self.return_to, self.step(), self.is_setup());
        *self = Self::default();

        let mut effects = vec![Effect::CloseShells];
        if was_setup && cx.running() {
            effects.extend(hand_over::start(cx, HandOver::Rest));
        } else {
            effects.push(Effect::Open(Destination::BackTo { page, step }));
            effects.extend(cx.accepts_commands().then_some(Effect::Send(RunCommand::Unwatch)));
        }
        effects.extend(end_of_recording);
        effects
    }

    /// Leaves the shell for the guided repair of the exercise's fault.
    fn start_guided_repair(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        let next = match repair_shell::guided_repair(lab) {
            Some(Repair::Restore) => Effect::Open(Destination::Page(PageId::Backups)),
            _ => Effect::Exit(Exit::Repair),
        };
        let mut effects = self.leave(cx, lab);
        effects.push(next);
        effects
    }
}

impl Page<LabState> for ByHand {
    fn key_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        self.offered_keys(cx, lab)
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Focus if self.in_shell() => {
                self.keys = KeyOwner::Page;
                self.focus.reset();
            }
            Command::Focus => return self.enter_shell(cx, lab),
            Command::Back if self.is_setup() => return self.enter_shell(cx, lab),
            Command::Member(number) if !self.is_setup() => {
                return self.switch_repair(cx, lab, usize::from(number).saturating_sub(1));
            }
            Command::Member(number) => {
                return self.switch_to_index(cx, lab, usize::from(number).saturating_sub(1));
            }
            Command::PageUp | Command::PageDown => self.scroll(command),
            Command::Guided => return self.start_guided_repair(cx, lab),
            Command::Enlarge => {
                self.is_enlarged = !self.is_enlarged;
                self.return_to_shell();
            }
            Command::RecordShell => return self.toggle_recording(),
            Command::TypeCommand => return self.type_command(cx, lab),
            Command::Enter if !self.unstarted_peers(cx).is_empty() => {
                let nodes = self.unstarted_peers(cx);
                return vec![Effect::Send(RunCommand::RunUntil { nodes, step: Step::Start })];
            }
            Command::Enter | Command::Back => return self.leave(cx, lab),
            Command::Hint if lab.shell.is_some() => {
                let mut effects = exercise_help::give(cx, lab);
                effects.extend(repair_shell::probe(lab));
                return effects;
            }
            Command::Hint => return self.hint(cx, lab),
            Command::Retry => return vec![Effect::Send(RunCommand::Recheck { delayed: false })],
            Command::Undo => {
                if let Some(step) = self.step_to_undo(cx) {
                    return vec![Effect::AskShared(SharedDialog::Undo { node: cx.node, step })];
                }
            }
            Command::Quit | Command::Interrupt => return self.quit(cx),
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, _: &Context, _: &LabState) -> bool {
        !self.is_setup()
    }

    fn breadcrumbs(&self, cx: &Context, _: &LabState) -> Vec<(StepStatus, &'static str)> {
        match &self.node {
            Some(node) if self.is_setup() => self.steps_of(cx, node),
            _ => breadcrumbs::for_run(cx),
        }
    }

    fn status_line(&self, cx: &Context, lab: &LabState) -> String {
        self.describe_status(cx, lab)
    }

    fn draw(&self, cx: &Context, lab: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, lab, theme, parts, buf);
    }

    fn fills_window(&self, _: &Context, _: &LabState) -> bool {
        self.is_setup() || self.has_large_shell() || self.step() == Some(Step::Verify)
    }

    fn commands_step(&self, _: &Context, _: &LabState) -> Option<Step> {
        self.step()
    }

    fn sidebar_title(&self, _: &Context, lab: &LabState) -> String {
        let shell = if repair_shell::tutorial(lab).is_some() { "This exercise" } else { "Shell" };
        self.step().map_or(shell, Step::title).to_owned()
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        lab: &LabState,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        if let Some(exercise) = repair_shell::tutorial(lab) {
            return tutorial::draw_sidebar(exercise, cx, lab, theme, writer);
        }
        if theme.has_keys {
            view::draw_sidebar(self, cx, lab, theme, writer);
        }
        match self.lesson(cx, lab) {
            Some(step) => lesson::draw(cx, Some(step), theme, writer, false),
            None => repair::draw_sidebar(theme, writer),
        }
    }

    fn lesson(&self, _: &Context, lab: &LabState) -> Option<Step> {
        // The lessons of a setup would mislead in a repair. A guided repair has its own.
        self.step().or_else(|| repair_shell::guided_repair(lab).map(|_| Step::Members))
    }
}

fn record(event: Event) -> Effect {
    Effect::Send(RunCommand::Record(vec![event]))
}
