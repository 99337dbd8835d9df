//! Doing a step by hand: the command to type, a checklist and a shell on one screen.
//!
//! The engine probes the node. This page holds the terminal emulators, and reads their output.

mod advice;
mod checklist;
mod emulator;
mod encoding;
mod help;
mod last_command;
mod layout;
mod menu;
pub(crate) mod mode;
mod progress;
mod quorum;
mod recording;
mod repair;
mod setup;
mod shell;
mod teaching;
pub(crate) mod terminal;
mod tutorial;
pub(crate) mod view;
mod wrong_setting;

use std::collections::BTreeMap;

use ratatui::buffer::Buffer;

pub use self::{emulator::Emulator, shell::Shell};
use self::{
    emulator::InputState,
    encoding::encode_paste,
    menu::MenuEntry,
    mode::{KeyOwner, Mode},
};
use crate::{
    base::words::{list, number},
    cluster::MemberName,
    logic::{
        findings::{Finding, FindingId, placeholder},
        record::{By, Event, Hint, Intent, StepOutcome, TaskOutcome, guidance::Part},
        run_view::{
            guidance::Checklist,
            node::{Link, NodeState, TaskState, WatchState},
            node_steps::StepState,
        },
        script::Step,
        training::{checklist::is_listed, exercise::Repair, feedback::Feedback},
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            Context, Destination, Exit, Focus, HandOver, Page, PageId, StepStatus, breadcrumbs,
            dialog::shared::SharedDialog,
        },
        kit::{
            Command, KeyHint, Parts, RowWriter, Theme, layout::MIN_WIDTH_FOR_SIDEBAR,
            panel::FRAME_COLUMNS,
        },
        lab::{
            Effect, LabState,
            exercise::help as exercise_help,
            repair_shell::{self, RepairShell},
        },
        run::{
            hand_over,
            problems::{Problem, problems},
            widgets::lesson,
        },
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

    fn checklist<'a>(&self, cx: &'a Context) -> Option<&'a Checklist> {
        cx.run.guidance.checklist(self.node.as_ref()?, self.step()?)
    }

    fn is_automatic(&self, cx: &Context, task: &TaskState) -> bool {
        self.checklist(cx).is_some_and(|checklist| checklist.is_automatic(&task.plan.id.name))
    }

    /// Whether the probe results are up to date: the node is connected, and its probes have run.
    fn has_current_results(&self, cx: &Context) -> bool {
        let is_lost = self.node(cx).is_some_and(|node| matches!(node.link, Link::Lost(_)));
        // In a change to an existing cluster, a finished step is probed again only while the user
        // does it by hand. Otherwise, its results are stale.
        let is_past =
            !cx.run.changes.is_empty() && self.ended(cx) && self.watch_state(cx).is_none();
        !is_lost && !is_past && self.checklist(cx).is_some_and(|checklist| checklist.is_checked)
    }

    /// The correction of the mistake that is shown, or else the first open task's command.
    fn next_command(&self, cx: &Context) -> Option<String> {
        if !self.has_current_results(cx) {
            return None;
        }

        let mistake = checklist::first_mistake(self, cx);
        let repair =
            mistake.and_then(|task| Feedback(&task.differences).command()).map(str::to_owned);
        if let Some(command) = self.correction(cx).or(repair) {
            return Some(command);
        }

        let task = mistake.or(self.open_task(cx))?;
        let usual = self.checklist(cx)?.command(&task.plan.id.name);
        Feedback(&task.differences).command().or(usual).map(str::to_owned)
    }

    /// The script of the first open task. `None` if quorate does that task itself, or if the script
    /// has a placeholder for a file from this computer.
    fn next_script(&self, cx: &Context) -> Option<String> {
        if !self.has_current_results(cx) {
            return None;
        }
        let is_placeholder = |line: &str| line.starts_with('<') && line.ends_with("…>");
        let task = self.open_task(cx).filter(|task| !self.is_automatic(cx, task))?;
        let script = &task.plan.change;
        // A subshell keeps `set -e` and `exit` from ending the user's shell.
        (!script.lines().any(is_placeholder)).then(|| format!("(\n{script})"))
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
    fn ended(&self, cx: &Context) -> bool {
        let (Some(node), Some(step)) = (self.node(cx), self.step()) else { return false };
        // A change can take a node through the same step twice. While guided mode waits for this
        // node to do the step, its outcome is from an earlier round.
        let waits = |part: &Part| part.step == step && part.nodes.contains(&node.plan.name);
        node.outcome(step).is_some() && !cx.run.guidance.part().is_some_and(waits)
    }

    /// The keys to press once the step is done.
    pub fn continue_hint(&self, cx: &Context) -> &'static str {
        let has_prompted = self.in_shell() && self.shell.has_root_prompt.is_some();
        if has_prompted && self.shell.terminal.input_state() == InputState::Running {
            return "A command still runs. Ctrl-C ends it.";
        }

        match self.return_to {
            _ if self.open_question(cx).is_some() => "Press Enter to make your prediction.",
            PageId::Cluster => "Press Enter to go back.",
            _ => "Press Enter to continue.",
        }
    }

    fn describe_cut_table(&self, cx: &Context) -> String {
        let table =
            usize::from(self.shell.terminal.screen().size().1) + self.shell.terminal.cut_columns();
        let needed = table + usize::from(FRAME_COLUMNS);
        if needed <= usize::from(cx.window.0) {
            "The table is cut. Enlarge the shell, and list the members again.".to_owned()
        } else {
            format!(
                "The table is cut: it needs {needed} columns. Without `-w table`, you see it all."
            )
        }
    }

    /// How long the start of this member has been waiting for the others, such as `14 s`.
    pub fn start_wait_time<'a>(&self, cx: &'a Context) -> Option<&'a str> {
        self.watch_state(cx)?;
        let mut mistakes = cx.run.mistakes(self.node.as_ref()?);
        let waiting = mistakes.find(|mistake| mistake.id() == FindingId::StartWaits)?;
        waiting.value(placeholder::duration)
    }

    /// The problems that the checks have found. A replay has those of the shell first.
    fn problems<'a>(&self, cx: &'a Context) -> Vec<&'a Finding> {
        let Some(node) = self.node(cx) else { return Vec::new() };
        let findings = self.watch_state(cx).map_or_default(|watch| watch.mistakes.as_slice());
        let findings = findings.iter().filter(|f| f.id != FindingId::StartWaits);
        let recorded = if self.is_replay() { node.overheard.last() } else { None };
        recorded.into_iter().chain(findings).collect()
    }

    /// Why quorate's own attempt at this step has failed: on this node, or else on another.
    fn failure(&self, cx: &Context) -> Option<Problem> {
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
    fn step_to_undo(&self, cx: &Context) -> Option<Step> {
        let can_undo = cx.running() && !cx.run.was_running && cx.run.changes.is_empty();
        let step = self.step().filter(|step| can_undo && step.has_tasks())?;

        let is_untouched = self.step_state(cx) == Some(StepState::Open) && !self.has_worked_here;
        let previous =
            Step::BOOTSTRAP.into_iter().rfind(|other| *other < step && other.has_tasks());
        Some(previous.filter(|_| is_untouched).unwrap_or(step))
    }

    /// The commands for the first open task.
    fn command(&self, cx: &Context, lab: &LabState) -> Option<String> {
        let line = repair_shell::next_command(cx, lab).or_else(|| self.next_command(cx));
        line.or_else(|| self.next_script(cx))
    }

    /// Types the commands, for the user to read and to run with Enter.
    fn type_command(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        self.keys = KeyOwner::Shell;
        self.shell.terminal.scroll_to_end();
        let Some(node) = self.node.clone() else { return Vec::new() };
        if self.shell.can_answer_sudo() {
            self.shell.terminal.on_input(b"\r");
            return vec![Effect::TypeSudoPassword(node)];
        }
        if self.hides_command(cx, lab) {
            return self.hint(cx, lab);
        }

        let Some(command) = self.command(cx, lab) else { return Vec::new() };
        if let Some(reason) = reason_not_to_type(self.shell.terminal.input_state()) {
            cx.notice = Some(format!("Not typed: {reason}"));
            return Vec::new();
        }

        // Readline garbles a paste that is taller than the terminal, so a script goes line by line.
        let bytes = encode_paste(&command, false);
        self.shell.terminal.on_input(&bytes);

        let task = self.open_task(cx).map(|task| task.plan.id.clone());
        let mut effects = vec![
            Effect::ShellInput(node.clone(), bytes),
            record(Event::CommandTyped { node, task }),
        ];
        effects.extend(exercise_help::on_command_typed(cx, lab));
        effects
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

    fn enter_label(&self, cx: &Context, lab: &LabState) -> String {
        match self.unstarted_peers(cx).len() {
            0 if self.done(cx, lab) && self.return_to != PageId::Cluster => "continue".to_owned(),
            0 => "back".to_owned(),
            n => format!("start the other {}", number(n)),
        }
    }

    /// The key that types the next command. While that command is hidden, the key gives help.
    fn type_command_hint(&self, cx: &Context, lab: &LabState) -> Option<KeyHint> {
        if self.shell.can_answer_sudo() {
            return Some(KeyHint::new(&[Command::TypeCommand], "password"));
        }

        let is_shell_open = self.shell.has_output && self.shell.ended.is_none();
        let has_work = !self.done(cx, lab) || self.correction(cx).is_some();
        if !is_shell_open || !has_work || self.command(cx, lab).is_none() {
            return None;
        }

        let label = match self.next_hint(cx, lab) {
            Some(hint) if self.hides_command(cx, lab) => help::label(hint),
            _ if self.shell.terminal.is_full_screen() => "",
            _ if self.is_setup() && cx.columns() < MIN_WIDTH_FOR_SIDEBAR => "type it",
            _ => "type it for me",
        };
        Some(KeyHint::new(&[Command::TypeCommand], label))
    }

    /// The keys that give help with a step, an exercise or a repair.
    fn help_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.watch_state(cx).is_some()
            && self.open_task(cx).is_some()
            && let Some(hint) = self.next_hint(cx, lab)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], help::label(hint)));
        }
        if lab.shell.is_some()
            && let Some(label) = exercise_help::next_label(cx, lab)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], label));
        }
        if repair_shell::guided_repair(lab).is_some() && !self.done(cx, lab) {
            key_hints.push(KeyHint::new(&[Command::Guided], "step by step"));
        }
        key_hints
    }

    /// The keys that act on the step's tasks.
    fn checklist_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if !self.tasks(cx).is_empty() {
            key_hints.push(KeyHint::new(&[Command::Checks], "checks"));
            if self.step_to_undo(cx).is_some() {
                key_hints.push(KeyHint::new(&[Command::Undo], "undo"));
            }
            if !cx.hides_commands() {
                key_hints.push(KeyHint::new(&[Command::Script], "commands"));
            }
        }
        if self.watch_state(cx).is_some() {
            key_hints.push(KeyHint::new(&[Command::Retry], "check again"));
        }
        key_hints
    }

    /// The status line about the step on the node called `name`.
    fn step_status(&self, cx: &Context, lab: &LabState, name: &str) -> String {
        if self.done(cx, lab) {
            let by_user = match (self.node(cx), self.step()) {
                (Some(node), Some(step)) if node.by_hand.contains(&step) => " by you",
                _ => "",
            };
            return format!("Done on {name}{by_user}. {}", self.continue_hint(cx));
        }
        if self.return_to == PageId::Cluster && cx.run.is_confirmed() && self.failure(cx).is_some()
        {
            return "Correct the cause here. To try again, press F2, then Enter.".to_owned();
        }

        let Some(watch) = self.watch_state(cx) else { return self.unwatched_status(cx, name) };
        if watch.polled_ms.is_none() || !self.has_current_results(cx) {
            return format!("Checking {name}, now and every 2 s.");
        }

        let tasks = self.listed_tasks(cx);
        let done = tasks.iter().filter(|task| task.has_passed).count();
        format!("{done} of {} done on {name}.", tasks.len())
    }

    /// The status line of a shell whose step is not being checked.
    fn unwatched_status(&self, cx: &Context, name: &str) -> String {
        let title = self.step().map_or("", Step::title);
        if !self.shell.has_output {
            format!("Opening a shell on {name}.")
        } else if !cx.accepts_commands() {
            format!("Your own shell on {name}. The run has ended.")
        } else if self.step().is_some_and(|step| !step.can_be_manual()) {
            format!("Your own shell on {name}. {title} only checks; it changes nothing.")
        } else {
            format!("Your own shell on {name}. quorate runs {title} there.")
        }
    }
}

impl Page<LabState> for ByHand {
    fn key_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let type_command = self.type_command_hint(cx, lab);
        let resize = match (self.shell.terminal.is_full_screen(), self.is_enlarged) {
            (true, _) => "",
            (false, true) => "shrink",
            (false, false) => "enlarge",
        };
        let resize = KeyHint::new(&[Command::Enlarge], resize);
        if self.in_shell() {
            let mut key_hints =
                Vec::from_iter(self.is_setup().then(|| menu::machine_hint(cx, "Ctrl-Y ")));
            if !self.shell.terminal.is_full_screen() {
                key_hints.push(KeyHint::new(&[Command::PageUp], "scroll"));
            }
            let leave = if self.is_setup() { "menu" } else { "leave the shell" };
            key_hints.push(KeyHint::new(&[Command::Focus], leave));
            return key_hints.into_iter().chain(type_command).chain([resize]).collect();
        }

        let mut key_hints = if self.is_setup() {
            menu::key_hints(cx)
        } else {
            let shell = if self.shell.ended.is_some() { "new shell" } else { "shell" };
            vec![
                KeyHint::new(&[Command::Enter], self.enter_label(cx, lab)),
                KeyHint::new(&[Command::Focus], shell),
            ]
        };
        key_hints.push(KeyHint::new(&[Command::PageUp, Command::PageDown], ""));
        key_hints.extend(self.help_hints(cx, lab));
        if lab.shell.is_some() && lab.fault().is_some() {
            key_hints.push(menu::machine_hint(cx, ""));
        }
        key_hints.extend(self.recording_hint(cx));
        key_hints.extend(type_command);
        key_hints.extend(self.checklist_hints(cx));
        key_hints.extend(self.shell.ended.is_none().then_some(resize));
        key_hints.extend([
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Log], ""),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(
                &[Command::Quit],
                if cx.running() && !self.is_setup() { "stop" } else { "quit" },
            ),
        ]);
        key_hints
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
        let name = self.node.as_ref().map_or_default(ToString::to_string);
        if let Some(reason) = &self.shell.ended {
            let keys = if self.is_setup() { "" } else { " Press Enter to go back." };
            return format!("The shell on {name} {reason}.{keys}");
        }
        if self.shell.is_silent {
            return format!("No connection to {name}. The shell and your typing are kept.");
        }
        if self.has_menu() {
            return self.menu_status(cx, lab).to_owned();
        }
        if self.shell.terminal.cut_columns() > 0 {
            return self.describe_cut_table(cx);
        }

        if lab.shell.is_some() {
            return repair::status_line(cx, lab, &name);
        }
        if self.node(cx).is_some_and(|node| node.undoing.is_some()) {
            return format!("Undoing it on {name}. The log shows each change.");
        }
        match (self.is_setup(), cx.running()) {
            (false, _) => self.step_status(cx, lab, &name),
            (true, false) => "The run has ended. Press F2, then Enter, for its result.".to_owned(),
            (true, true) => {
                let nodes = cx.run.nodes.iter().map(|node| &node.plan.name);
                let lost: Vec<_> = nodes.filter(|node| self.lacks_connection(cx, node)).collect();
                if lost.is_empty() {
                    String::new()
                } else {
                    format!("No connection to {}.", list(&lost))
                }
            }
        }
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

fn reason_not_to_type(state: InputState) -> Option<&'static str> {
    match state {
        InputState::EmptyPrompt => None,
        InputState::Typing => Some("the line is not empty. Ctrl-C clears it."),
        InputState::Password => Some("the shell is asking for your password."),
        InputState::FullScreen => {
            Some("leave this program first. Ctrl-X leaves nano, Ctrl-C watch, q less.")
        }
        InputState::Running => Some("a command is still running. Wait, or end it with Ctrl-C."),
    }
}

fn record(event: Event) -> Effect {
    Effect::Send(RunCommand::Record(vec![event]))
}
