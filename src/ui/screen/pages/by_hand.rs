//! Doing a step by hand: the command to type, a checklist and a shell on one screen.
//!
//! The engine probes the node. This page holds the terminal emulator, and reads the shell's output.

mod advice;
mod checklist;
mod emulator;
mod help;
mod keys;
mod last_command;
mod recording;
mod repair;
mod tutorial;
pub(crate) mod view;
mod wrong_setting;

pub use self::{
    emulator::Emulator,
    keys::{encode_key, encode_paste},
};
use std::convert::Infallible;

use ratatui::{buffer::Buffer, layout::Rect};

use self::emulator::InputState;
use super::PageId;
use crate::{
    cluster::MemberName,
    event::{
        By, Finding, Hint, RunEvent, Step, StepOutcome, TaskOutcome,
        state::{Link, NodeState, TaskState, WatchState},
        words::number,
    },
    logic::{
        findings::{FindingId, placeholder, shell::ShellMistake},
        record::{Detail, Entry, guidance::Part},
        run_view::guidance::Checklist,
        training::{checklist::checklist_item, exercise::Repair, feedback::Feedback},
    },
    runtime::ssh::shell::ShellAccount,
    ui::screen::{
        Context, Destination, Dialog, Effect, Exit, Page, RunCommand,
        input::{
            controls::Controls, focus::Focus, form::Form, key_hints::KeyHint, keymap::Command,
        },
        live::{RepairShell, exercise::help as exercise_help, repair_shell},
        problems::{Problem, problems},
        widgets::{
            layout::{Extras, Parts, split_top},
            lesson,
            panel::{FRAME_COLUMNS, Panel},
            row_writer::RowWriter,
            step_panels::{manual_watch, start_waits},
            theme::Theme,
        },
    },
};

/// Rows of the page body in an 80×24 terminal.
const BODY_ROWS: u16 = 19;
/// Rows above the shell at 80×24: command, checklist, problems, and the shell's title line.
const LESSON_ROWS: u16 = 9;
/// The same in Verify, whose shell needs room for the member table.
const VERIFY_LESSON_ROWS: u16 = 5;
/// Rows above an enlarged shell: the next task, and the shell's title line.
const MIN_LESSON_ROWS: u16 = 2;

/// The step being done by hand, and the shell for it.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct ByHand {
    focus: Focus<Infallible>,
    /// `None` while the page is closed.
    pub node: Option<MemberName>,
    /// `None` in a shell for a repair.
    pub step: Option<Step>,
    /// The page that Enter and Esc return to.
    pub return_to: PageId,
    /// The shell has sent output.
    pub has_output: bool,
    /// Whether the shell has keyboard focus.
    pub in_shell: bool,
    /// How the shell ended, if it has.
    pub ended: Option<String>,
    /// The latest help given for the first open task.
    pub hint: Option<Hint>,
    /// The ID of the task that `hint` applies to.
    pub hinted_task: Option<String>,
    pub is_replay: bool,
    /// The replay shows an exercise that the current course lacks, so only the shell is drawn.
    pub lacks_checklist: bool,
    pub is_enlarged: bool,
    /// Whether the last prompt was root's; `None` before the first.
    has_root_prompt: Option<bool>,
    /// The mistake found in the output of the last command.
    shell_mistake: Option<ShellMistake>,
    /// Set while the shell's screen is recorded in the run log.
    pub recording: Option<recording::Recording>,
    sudo_password: recording::SudoPassword,
    pub shell: Emulator,
}

impl ByHand {
    /// Rows above the shell.
    fn lesson_rows(&self, cx: &Context) -> u16 {
        match cx.window.1.saturating_sub(5) {
            body if self.is_enlarged => MIN_LESSON_ROWS.min(body / 2),
            body @ ..BODY_ROWS => body / 2,
            _ if self.step == Some(Step::Verify) => VERIFY_LESSON_ROWS,
            body => LESSON_ROWS + (body - BODY_ROWS) / 3,
        }
    }

    /// Whether the two panels share an edge, which gives the shell one more row.
    fn joins_panels(&self, cx: &Context) -> bool {
        self.is_enlarged || self.step.is_none() || cx.window.1.saturating_sub(5) < BODY_ROWS
    }

    /// The shell's size in rows and columns. At least 2×2, because emulators cannot handle less.
    fn shell_size(&self, cx: &Context) -> (u16, u16) {
        let extras = Extras { sidebar: !self.fills_window(cx), ..Extras::default() };
        let body = Parts::new(Rect::new(0, 0, cx.window.0, cx.window.1), extras).body;
        let above = self.lesson_rows(cx) + u16::from(!self.joins_panels(cx));
        let shell = Panel::inner(split_top(body, above).1);
        (shell.height.max(2), shell.width.max(2))
    }

    /// Opens a shell on the node, and starts checking the step there.
    pub(crate) fn open(&mut self, cx: &mut Context, node: MemberName, step: Step) -> Vec<Effect> {
        let hides_commands = cx.hides_commands();
        let is_recorded = cx.running() && step.has_hands();
        let opened = Detail::ChecklistOpened { node: node.clone(), step, hides_commands };

        let mut effects = self.open_shell(cx, node, Some(step));
        if is_recorded {
            effects.push(record(opened));
        }
        effects
    }

    /// Opens a shell on the selected node, with the checklist for getting its member back up.
    pub(crate) fn open_repair(&mut self, cx: &mut Context) -> Vec<Effect> {
        let Some(node) = cx.selected().map(|node| node.plan.name.clone()) else {
            return Vec::new();
        };
        cx.live.shell = Some(RepairShell::new(node.clone()));
        self.open_shell(cx, node, None).into_iter().chain(repair_shell::probe(cx)).collect()
    }

    fn open_shell(
        &mut self,
        cx: &mut Context,
        node: MemberName,
        step: Option<Step>,
    ) -> Vec<Effect> {
        let from = std::mem::replace(&mut cx.page, PageId::ByHand);
        cx.overlay = None;
        cx.node = cx.run.nodes.iter().position(|n| n.plan.name == node).unwrap_or(cx.node);
        *self = Self { node: Some(node), step, return_to: from, ..Self::default() };
        self.reopen_shell(cx).into_iter().chain(self.watch(cx)).collect()
    }

    /// Starts a new shell below the same checklist.
    fn reopen_shell(&mut self, cx: &Context) -> Vec<Effect> {
        let (rows, columns) = self.shell_size(cx);
        self.shell = Emulator::new(rows, columns);
        self.ended = None;
        self.in_shell = true;
        self.has_output = false;
        self.has_root_prompt = None;

        // Exercises, repairs and an operator's scripts are written for root.
        let is_lab_setup = cx.is_lab() && self.step.is_some() && cx.run.changes.is_empty();
        let account = if is_lab_setup { ShellAccount::LoginUser } else { ShellAccount::Root };
        let Some(node) = self.node.clone() else { return Vec::new() };
        vec![Effect::OpenShell { node, account, rows, columns }]
    }

    fn watch(&self, cx: &Context) -> Option<Effect> {
        let node = self.node.clone()?;
        let step = self.step?;
        let can_watch = cx.accepts_commands() && step != Step::Preflight;
        can_watch.then(|| Effect::Send(RunCommand::Watch { nodes: vec![node], step }))
    }

    /// Resizes the shell along with the terminal.
    pub(crate) fn resize(&mut self, cx: &mut Context) -> Vec<Effect> {
        if cx.page != PageId::ByHand {
            return Vec::new();
        }
        let (rows, columns) = self.shell_size(cx);
        self.shell.resize(rows, columns);
        vec![Effect::ResizeShell { rows, columns }]
    }

    /// Shows output from the shell.
    pub(crate) fn on_output(&mut self, bytes: &[u8]) {
        self.has_output = true;
        self.shell.on_output(bytes);
    }

    pub(crate) fn on_ended(&mut self, reason: String) {
        self.ended = Some(reason);
        self.in_shell = false;
    }

    /// Once the checklist is done, Enter on an empty line leaves its shell.
    pub(crate) fn continues_with_enter(&self, cx: &Context) -> bool {
        self.shell.prompt().is_some() && self.done(cx)
    }

    /// Handles an event of the run. After quorate has run or undone the step, it is checked again.
    pub(crate) fn on_event(&mut self, cx: &mut Context, event: &RunEvent) -> Vec<Effect> {
        let first_open = self.open_task(cx).map(|task| task.plan.id.to_string());
        if first_open != self.hinted_task {
            self.hint = None;
            self.hinted_task = first_open;
        }

        if self.needs_recheck(cx, event) && cx.page == PageId::ByHand {
            Vec::from_iter(self.watch(cx))
        } else {
            Vec::new()
        }
    }

    /// Whether `event` reports that quorate has run or undone work on this node.
    fn needs_recheck(&self, cx: &Context, event: &RunEvent) -> bool {
        let is_this_node = |node: &MemberName| self.node.as_ref() == Some(node);
        match event {
            RunEvent::StepUndone { node, .. }
            | RunEvent::TaskUndone { node, outcome: TaskOutcome::Failed { .. }, .. } => {
                is_this_node(node)
            }
            // quorate has taken the step over, which ends the checks.
            RunEvent::StepEnded { node, step, by: By::Quorate, .. } => {
                let is_by_quorate = self.checklist(cx).is_some_and(|list| list.mode.is_none());
                is_this_node(node) && self.step == Some(*step) && is_by_quorate
            }
            _ => false,
        }
    }

    /// Sends input to the shell. Enter may have completed a task, so it triggers a check.
    pub(crate) fn send_input(&mut self, cx: &Context, bytes: Vec<u8>) -> Vec<Effect> {
        if bytes.is_empty() {
            return Vec::new();
        }
        self.shell.on_input(&bytes);
        let is_submitted = bytes.contains(&b'\r') && self.watch_state(cx).is_some();

        let mut effects = vec![Effect::ShellInput(bytes)];
        if is_submitted {
            effects.push(Effect::Send(RunCommand::Recheck { delayed: true }));
        }
        effects
    }

    /// The node that the step is done on.
    pub fn node<'a>(&self, cx: &'a Context) -> Option<&'a NodeState> {
        cx.run.node(self.node.as_ref()?)
    }

    /// The step's tasks on this node, in order.
    pub fn tasks<'a>(&self, cx: &'a Context) -> Vec<&'a TaskState> {
        let (Some(node), Some(step)) = (self.node(cx), self.step) else { return Vec::new() };
        node.tasks.iter().filter(|task| cx.run.is_planned(&node.plan.name, step, task)).collect()
    }

    /// The tasks on the checklist: all but quorate's own bookkeeping.
    pub fn listed_tasks<'a>(&self, cx: &'a Context) -> Vec<&'a TaskState> {
        let is_listed = |task: &&TaskState| {
            !self.is_automatic(cx, task) || checklist_item(&task.plan.id).is_some()
        };
        self.tasks(cx).into_iter().filter(is_listed).collect()
    }

    fn checklist<'a>(&self, cx: &'a Context) -> Option<&'a Checklist> {
        cx.run.guidance.checklist(self.node.as_ref()?, self.step?)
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
        let repair = mistake.and_then(|task| Feedback(&task.says).command()).map(str::to_owned);
        if let Some(command) = self.correction(cx).or(repair) {
            return Some(command);
        }

        let task = self.open_task(cx)?;
        let usual = self.checklist(cx)?.command(&task.plan.id.name);
        Feedback(&task.says).command().or(usual).map(str::to_owned)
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
        self.tasks(cx).into_iter().find(|task| !task.holds)
    }

    /// The state of the checks, while the step is being checked.
    pub fn watch_state<'a>(&self, cx: &'a Context) -> Option<&'a WatchState> {
        let watch = self.node(cx)?.watch.as_ref()?;
        (Some(watch.step) == self.step && cx.accepts_commands()).then_some(watch)
    }

    /// Whether the step has ended with all its tasks done, by hand or by quorate.
    pub fn done(&self, cx: &Context) -> bool {
        let tasks = self.tasks(cx);
        // Verify changes nothing, so it is done as soon as every check passes.
        let finished = self.ended(cx) || self.step == Some(Step::Verify);
        let is_step_done = finished
            && self.has_current_results(cx)
            && !tasks.is_empty()
            && tasks.iter().all(|task| task.holds);
        is_step_done || repair_shell::is_done(cx)
    }

    /// Whether the step has succeeded or failed on this node. From then on, it is only checked.
    fn ended(&self, cx: &Context) -> bool {
        let (Some(node), Some(step)) = (self.node(cx), self.step) else { return false };
        // A change can take a node through the same step twice. While guided mode waits for this
        // node to do the step, its outcome is from an earlier round.
        let waits = |part: &Part| part.step == step && part.nodes.contains(&node.plan.name);
        node.outcome(step).is_some() && !cx.run.guidance.part().is_some_and(waits)
    }

    /// The keys to press once the step is done.
    pub fn continue_hint(&self) -> &'static str {
        let has_prompted = self.in_shell && self.has_root_prompt.is_some();
        if has_prompted && self.shell.input_state() == InputState::Running {
            return "A command still runs. Ctrl-C ends it.";
        }

        match self.return_to {
            PageId::Cluster => "Press Enter to go back.",
            _ => "Press Enter to continue.",
        }
    }

    fn describe_cut_table(&self, cx: &Context) -> String {
        let table = usize::from(self.shell.screen().size().1) + self.shell.cut_columns();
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
        let mistakes = cx.run.mistakes(self.node.as_ref()?);
        let waiting = mistakes.iter().find(|mistake| mistake.id() == FindingId::StartWaits)?;
        waiting.value(placeholder::duration)
    }

    /// The problems that the checks have found. A replay has those of the shell first.
    fn problems<'a>(&self, cx: &'a Context) -> Vec<&'a Finding> {
        let Some(node) = self.node(cx) else { return Vec::new() };
        let findings = self.watch_state(cx).map(|watch| watch.wrong.as_slice()).unwrap_or_default();
        let findings = findings.iter().filter(|f| f.id != FindingId::StartWaits);
        let recorded = if self.is_replay { node.overheard.last() } else { None };
        recorded.into_iter().chain(findings).collect()
    }

    /// Why quorate's own attempt at this step has failed: on this node, or else on another.
    fn failure(&self, cx: &Context) -> Option<Problem> {
        let step = self.step?;
        if !cx.run.nodes.iter().any(|node| node.outcome(step) == Some(StepOutcome::Failed)) {
            return None;
        }
        problems(cx).into_iter().min_by_key(|problem| problem.node != self.node)
    }

    /// The members still to be started, if this one is waiting for them.
    pub fn unstarted_peers(&self, cx: &Context) -> Vec<MemberName> {
        if self.start_wait_time(cx).is_none() {
            return Vec::new();
        }

        if !cx.run.changes.is_empty() {
            let part = cx.run.guidance.part().filter(|part| part.step == Step::Start);
            let nodes = part.into_iter().flat_map(|part| &part.nodes);
            return nodes.filter(|node| Some(*node) != self.node.as_ref()).cloned().collect();
        }

        // On a later visit, the step has begun on every node, because each was probed for it.
        let is_only_probed =
            |node: &NodeState| manual_watch(node, Step::Start).is_some() && !start_waits(node);
        let is_unstarted = |node: &&NodeState| {
            let is_starting = node.step == Some(Step::Start) && !is_only_probed(node);
            !is_starting && !node.is_past(Step::Start)
        };
        let peers = cx.run.nodes.iter().filter(|node| Some(&node.plan.name) != self.node.as_ref());
        peers.filter(is_unstarted).map(|node| node.plan.name.clone()).collect()
    }

    fn can_undo(&self, cx: &Context) -> bool {
        cx.running()
            && !cx.run.was_running
            && cx.run.changes.is_empty()
            && self.step.is_some_and(Step::has_tasks)
    }

    /// The commands for the first open task.
    fn command(&self, cx: &Context) -> Option<String> {
        let line = repair_shell::next_command(cx).or_else(|| self.next_command(cx));
        line.or_else(|| self.next_script(cx))
    }

    /// Types the commands, for the user to read and to run with Enter.
    fn type_command(&mut self, cx: &mut Context) -> Vec<Effect> {
        self.in_shell = true;
        let Some(command) = self.command(cx) else { return Vec::new() };
        if let Some(reason) = reason_not_to_type(self.shell.input_state()) {
            cx.notice = Some(format!("Not typed: {reason}"));
            return Vec::new();
        }

        // Readline garbles a paste that is taller than the terminal, so a script goes line by line.
        let bytes = encode_paste(&command, false);
        self.shell.on_input(&bytes);

        let task = self.open_task(cx).map(|task| task.plan.id.clone());
        let mut effects = vec![Effect::ShellInput(bytes)];
        effects.extend(self.node.clone().map(|node| record(Detail::CommandTyped { node, task })));
        effects.extend(exercise_help::on_command_typed(cx));
        effects
    }

    /// Stops the run; the screen closes once the run has ended. Asks first, except on practice
    /// machines where no task is running.
    fn quit(&self, cx: &mut Context) -> Vec<Effect> {
        if !cx.running() {
            return vec![Effect::CloseShell, Effect::Exit(Exit::Quit)];
        }
        let is_busy =
            |node: &NodeState| node.undoing.is_some() || node.tasks.iter().any(|task| task.running);
        if cx.machines().may_break()
            && self.watch_state(cx).is_some()
            && !cx.run.nodes.iter().any(is_busy)
        {
            return vec![Effect::Send(RunCommand::Stop { at_once: false })];
        }
        cx.dialogs.push_front(Dialog::stop());
        Vec::new()
    }

    /// Whether the user has done the last step of a guided setup. Only quorate's own check is left.
    fn has_verified_setup(&self, cx: &Context) -> bool {
        let is_setup =
            self.return_to == PageId::Guided && cx.running() && cx.run.changes.is_empty();
        is_setup && self.step == Some(Step::Verify) && self.done(cx)
    }

    pub(crate) fn leave(&mut self, cx: &mut Context) -> Vec<Effect> {
        let step = self.step;
        let has_verified_setup = self.has_verified_setup(cx);
        cx.live.shell = None;

        // Keep checking a start that waits for the other members, so that it counts as done by the
        // user. A change to an existing cluster is the exception: it cannot continue during the
        // checks.
        let keeps_checking = self.start_wait_time(cx).is_some() && cx.run.changes.is_empty();
        let end_of_recording = self.stop_recording();
        let page = std::mem::take(self).return_to;

        let mut effects =
            vec![Effect::CloseShell, Effect::Open(Destination::BackTo { page, step })];
        if cx.accepts_commands() && !keeps_checking {
            effects.push(Effect::Send(RunCommand::Unwatch));
        }
        effects.extend(end_of_recording);
        if has_verified_setup {
            let nodes = cx.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
            effects.push(Effect::Send(RunCommand::RunUntil { nodes, step: Step::Verify }));
        }
        effects
    }

    /// Leaves the shell for the guided repair of the exercise's fault.
    fn start_guided_repair(&mut self, cx: &mut Context) -> Vec<Effect> {
        let next = match repair_shell::guided_repair(cx) {
            Some(Repair::Restore) => Effect::Open(Destination::Page(PageId::Backups)),
            _ => Effect::Exit(Exit::Repair),
        };
        let mut effects = self.leave(cx);
        effects.push(next);
        effects
    }

    fn enter_label(&self, cx: &Context) -> String {
        match self.unstarted_peers(cx).len() {
            0 if self.done(cx) && self.return_to != PageId::Cluster => "continue".to_owned(),
            0 => "back".to_owned(),
            n => format!("start the other {}", number(n)),
        }
    }

    /// The key that types the next command. While that command is hidden, the key gives help.
    fn type_command_hint(&self, cx: &Context) -> Option<KeyHint> {
        let is_shell_open = self.has_output && self.ended.is_none();
        let has_work = !self.done(cx) || self.correction(cx).is_some();
        if !is_shell_open || !has_work || self.command(cx).is_none() {
            return None;
        }

        let label = match self.next_hint(cx) {
            Some(hint) if self.hides_command(cx) => help::label(hint),
            _ => "type it for me",
        };
        Some(KeyHint::new(&[Command::TypeCommand], label))
    }

    /// The keys that give help with a step, an exercise or a repair.
    fn help_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.watch_state(cx).is_some()
            && self.open_task(cx).is_some()
            && let Some(hint) = self.next_hint(cx)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], help::label(hint)));
        }
        if cx.live.shell.is_some()
            && let Some(label) = exercise_help::next_label(cx)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], label));
        }
        if repair_shell::guided_repair(cx).is_some() && !self.done(cx) {
            key_hints.push(KeyHint::new(&[Command::Guided], "step by step"));
        }
        key_hints
    }

    /// The keys that act on the step's tasks.
    fn checklist_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if !self.tasks(cx).is_empty() {
            key_hints.push(KeyHint::new(&[Command::Checks], "checks"));
            if self.can_undo(cx) {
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
    fn step_status(&self, cx: &Context, name: &str) -> String {
        if self.done(cx) {
            let by_user = match (self.node(cx), self.step) {
                (Some(node), Some(step)) if node.by_hand.contains(&step) => " by you",
                _ => "",
            };
            return format!("Done on {name}{by_user}. {}", self.continue_hint());
        }
        if self.return_to == PageId::Cluster && cx.run.went && self.failure(cx).is_some() {
            return "Correct the cause here. To try again, press F2, then Enter.".to_owned();
        }

        let Some(watch) = self.watch_state(cx) else { return self.unwatched_status(cx, name) };
        if watch.looked_ms.is_none() || !self.has_current_results(cx) {
            return format!("Checking {name}, now and every 2 s.");
        }

        let tasks = self.listed_tasks(cx);
        let done = tasks.iter().filter(|task| task.holds).count();
        format!("{done} of {} done on {name}.", tasks.len())
    }

    /// The status line of a shell whose step is not being checked.
    fn unwatched_status(&self, cx: &Context, name: &str) -> String {
        let title = self.step.map_or("", Step::title);
        if !self.has_output {
            format!("Opening a shell on {name}.")
        } else if !cx.accepts_commands() {
            format!("Your own shell on {name}. The run has ended.")
        } else if self.step.is_some_and(|step| !step.has_hands()) {
            format!("Your own shell on {name}. {title} only checks; it changes nothing.")
        } else {
            format!("Your own shell on {name}. quorate runs {title} there.")
        }
    }
}

impl Form for ByHand {
    type Id = Infallible;

    /// The page is a terminal, and has no controls.
    fn controls(&self, _: &Context) -> Controls<Infallible> {
        Controls::new()
    }

    fn activate(&mut self, _: &mut Context, id: &Infallible) -> Vec<Effect> {
        match *id {}
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page for ByHand {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let type_command = self.type_command_hint(cx);
        let resize =
            KeyHint::new(&[Command::Enlarge], if self.is_enlarged { "shrink" } else { "enlarge" });
        if self.in_shell {
            let leave = KeyHint::new(&[Command::Focus], "leave the shell");
            return std::iter::once(leave).chain(type_command).chain([resize]).collect();
        }

        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], self.enter_label(cx)),
            KeyHint::new(
                &[Command::Focus],
                if self.ended.is_some() { "new shell" } else { "shell" },
            ),
        ];
        key_hints.extend(self.help_hints(cx));
        key_hints.extend(self.recording_hint(cx));
        key_hints.extend(type_command);
        key_hints.extend(self.checklist_hints(cx));
        key_hints.extend([
            KeyHint::new(&[Command::Why], "why"),
            resize,
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], if cx.running() { "stop" } else { "quit" }),
        ]);
        key_hints
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Focus if self.ended.is_some() => return self.reopen_shell(cx),
            Command::TypeCommand if self.hides_command(cx) => return self.hint(cx),
            Command::Focus => self.in_shell = !self.in_shell,
            Command::Guided => return self.start_guided_repair(cx),
            Command::Enlarge => {
                self.is_enlarged = !self.is_enlarged;
                return self.resize(cx);
            }
            Command::RecordShell => return self.toggle_recording(),
            Command::TypeCommand => return self.type_command(cx),
            Command::Enter if !self.unstarted_peers(cx).is_empty() => {
                let nodes = self.unstarted_peers(cx);
                return vec![Effect::Send(RunCommand::RunUntil { nodes, step: Step::Start })];
            }
            Command::Enter | Command::Back => return self.leave(cx),
            Command::Hint if cx.live.shell.is_some() => {
                let mut effects = exercise_help::give(cx);
                effects.extend(repair_shell::probe(cx));
                return effects;
            }
            Command::Hint => return self.hint(cx),
            Command::Retry => return vec![Effect::Send(RunCommand::Recheck { delayed: false })],
            Command::Undo => {
                if let Some(step) = self.step
                    && self.can_undo(cx)
                {
                    let undo = Dialog::undo(cx.node, step);
                    cx.dialogs.push_front(undo);
                }
            }
            Command::Quit | Command::Interrupt => return self.quit(cx),
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, _: &Context) -> bool {
        true
    }

    fn status_line(&self, cx: &Context) -> String {
        let name = self.node.as_ref().map(ToString::to_string).unwrap_or_default();
        if let Some(reason) = &self.ended {
            return format!("The shell on {name} {reason}. Press Enter to go back.");
        }
        if self.shell.cut_columns() > 0 {
            return self.describe_cut_table(cx);
        }

        if cx.live.shell.is_some() {
            return repair::status_line(cx, &name);
        }
        if self.node(cx).is_some_and(|node| node.undoing.is_some()) {
            return format!("Undoing it on {name}. The log shows each change.");
        }
        self.step_status(cx, &name)
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, parts, buf);
    }

    fn fills_window(&self, _: &Context) -> bool {
        self.is_enlarged || self.step == Some(Step::Verify)
    }

    fn commands_step(&self, _: &Context) -> Option<Step> {
        self.step
    }

    fn sidebar_title(&self, cx: &Context) -> String {
        let shell = if repair_shell::tutorial(cx).is_some() { "This exercise" } else { "Shell" };
        self.step.map_or(shell, Step::title).to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        if let Some(exercise) = repair_shell::tutorial(cx) {
            return tutorial::draw_sidebar(exercise, cx, theme, writer);
        }
        if cx.lesson.is_none() && theme.has_keys {
            view::draw_sidebar(self, cx, theme, writer);
        }
        match self.lesson(cx) {
            Some(step) => lesson::draw(cx, Some(step), theme, writer, false),
            None => repair::draw_sidebar(theme, writer),
        }
    }

    fn lesson(&self, cx: &Context) -> Option<Step> {
        // The lessons of a setup would mislead in a repair. A guided repair has its own.
        self.step.or_else(|| repair_shell::guided_repair(cx).map(|_| Step::Members))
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

fn record(detail: Detail) -> Effect {
    Effect::Send(RunCommand::Record(vec![Entry::new(RunEvent::Unknown, detail)]))
}
