//! The shells on the nodes: their output, and the keys that reach them.

use std::{cell::Cell, time::Duration};

use ratatui::layout::Rect;

use crossterm::event::{KeyCode, KeyEvent};

use super::{
    ByHand, Emulator,
    emulator::InputState,
    encoding::{encode_key, encode_paste, split_here_document},
    mode::KeyOwner,
    recording::SudoPassword,
};
use crate::{
    cluster::{MemberName, Secret},
    logic::{findings::shell::ShellMistake, run_view::node::Link},
    runtime::{engine::RunCommand, ssh::shell::ShellAccount},
    ui::screen::{
        frame::{Context, PageId},
        kit::Command,
        lab::{Effect, LabState},
    },
};

/// An editor is resized only after this pause in its output. While nano is busy, it misses the signal
/// until the next key, and then drops that key.
const EDITOR_PAUSE: Duration = Duration::from_millis(150);

/// One login on one node.
#[derive(Debug, Default)]
pub struct Shell {
    pub terminal: Emulator,
    pub(super) has_output: bool,
    last_output_at: Duration,
    /// The connection has an outage, which the shell can survive.
    pub(super) is_silent: bool,
    /// Completes "The shell on NODE …", once it has ended.
    pub(super) ended: Option<String>,
    /// Whether the last prompt was root's; `None` before the first.
    pub(super) has_root_prompt: Option<bool>,
    /// The mistake found in the output of the last command.
    pub(super) mistake: Option<ShellMistake>,
    pub(super) sudo_password: SudoPassword,
    /// Where the terminal was last drawn.
    pub(super) area: Cell<Option<Rect>>,
}

impl Shell {
    pub(super) fn on_output(&mut self, bytes: &[u8]) {
        self.has_output = true;
        self.terminal.on_output(bytes);
    }

    /// Whether sudo asks for a password that quorate knows.
    pub(super) fn can_answer_sudo(&self) -> bool {
        self.sudo_password.is_known() && self.ended.is_none() && self.terminal.is_at_sudo_prompt()
    }
}

impl ByHand {
    /// Starts a new shell on the selected node.
    pub(super) fn start_shell(&mut self, cx: &Context, lab: &LabState) -> Vec<Effect> {
        self.shell = Shell::default();
        self.keys = KeyOwner::Shell;
        let (rows, columns) = self.shell_size(cx, lab);
        self.shell.terminal.resize(rows, columns);

        // Exercises, repairs and an operator's scripts are written for root.
        let is_lab_setup = cx.is_lab() && self.step().is_some() && cx.run.changes.is_empty();
        let account = if is_lab_setup { ShellAccount::LoginUser } else { ShellAccount::Root };
        let Some(node) = self.node.clone() else { return Vec::new() };
        vec![Effect::OpenShell { node, account, rows, columns }]
    }

    /// Gives the shell the keys, and replaces one that has ended.
    pub(super) fn enter_shell(&mut self, cx: &Context, lab: &LabState) -> Vec<Effect> {
        self.keys = KeyOwner::Shell;
        if self.shell.ended.is_some() { self.start_shell(cx, lab) } else { Vec::new() }
    }

    /// Resizes the shell if its panel has another size by now.
    pub(super) fn fit_shell(&mut self, cx: &Context, lab: &LabState) -> Option<Effect> {
        self.resize_due_in(cx, lab).filter(Duration::is_zero)?;
        let (rows, columns) = self.shell_size(cx, lab);
        self.shell.terminal.resize(rows, columns);
        Some(Effect::ResizeShell { node: self.node.clone()?, rows, columns })
    }

    /// `None` if the shell has the size of its panel.
    pub(crate) fn resize_due_in(&self, cx: &Context, lab: &LabState) -> Option<Duration> {
        let screen = self.shell.terminal.screen();
        if cx.page != PageId::ByHand || screen.size() == self.shell_size(cx, lab) {
            return None;
        }
        let pause = (self.shell.last_output_at + EDITOR_PAUSE).saturating_sub(cx.now);
        Some(if screen.alternate_screen() { pause } else { Duration::ZERO })
    }

    /// Shows the shell on `node`, and keeps the one that was shown.
    pub(super) fn swap_shell(
        &mut self,
        cx: &Context,
        lab: &LabState,
        node: &MemberName,
    ) -> Vec<Effect> {
        if let Some(previous) = self.node.replace(node.clone()) {
            self.other_shells.insert(previous, std::mem::take(&mut self.shell));
        }
        match self.other_shells.remove(node) {
            Some(shell) => {
                self.shell = shell;
                self.enter_shell(cx, lab)
            }
            None => self.start_shell(cx, lab),
        }
    }

    fn shell_on(&mut self, node: &MemberName) -> Option<&mut Shell> {
        if self.node.as_ref() == Some(node) {
            Some(&mut self.shell)
        } else {
            self.other_shells.get_mut(node)
        }
    }

    pub(crate) fn on_output(
        &mut self,
        cx: &Context,
        lab: &LabState,
        node: &MemberName,
        bytes: &[u8],
    ) -> Vec<Effect> {
        if let Some(shell) = self.shell_on(node) {
            shell.on_output(bytes);
            shell.last_output_at = cx.now;
        }
        self.on_prompt(cx, lab)
    }

    pub(crate) fn on_silent(&mut self, cx: &mut Context, node: &MemberName, is_silent: bool) {
        if let Some(shell) = self.shell_on(node) {
            shell.is_silent = is_silent;
            cx.notice = (!is_silent).then(|| format!("{node} is back."));
        }
    }

    /// A shell learns sooner than the run that its node is back.
    pub(super) fn lacks_connection(&self, cx: &Context, node: &MemberName) -> bool {
        let is_selected = self.node.as_ref() == Some(node);
        let shell = if is_selected { Some(&self.shell) } else { self.other_shells.get(node) };
        match shell.filter(|shell| shell.has_output && shell.ended.is_none() && !self.is_replay()) {
            Some(shell) => shell.is_silent,
            None => cx
                .run
                .node(node)
                .is_some_and(|node| matches!(node.link, Link::Lost(_) | Link::Connecting)),
        }
    }

    pub(crate) fn on_sudo_password(&mut self, node: &MemberName, password: Secret) {
        if let Some(shell) = self.shell_on(node) {
            shell.sudo_password = password.into();
        }
    }

    /// Without a `failure`, the user has ended the shell.
    pub(crate) fn on_ended(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        node: &MemberName,
        failure: Option<&str>,
    ) -> Vec<Effect> {
        let Some(shell) = self.shell_on(node) else { return Vec::new() };
        shell.ended = Some(match failure {
            None => "has ended".to_owned(),
            Some(reason) if shell.has_output => format!("has ended: {reason}"),
            Some(reason) => format!("could not be opened: {reason}"),
        });
        if self.node.as_ref() != Some(node) {
            return Vec::new();
        }

        // The end of a silent connection is the first sign of life, but the node is not back.
        cx.notice.take_if(|_| failure.is_some());
        self.keys = KeyOwner::Page;
        self.is_after_prefix = false;
        self.focus.reset();
        self.menu.clear();
        // A shell that ends before its first prompt has printed the reason.
        let has_exited = failure.is_none() && self.shell.has_root_prompt.is_some();
        if has_exited && self.return_to == PageId::Cluster {
            self.leave(cx, lab)
        } else {
            Vec::new()
        }
    }

    /// Handles a key that is none of quorate's commands.
    pub(crate) fn on_key(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        key: &KeyEvent,
    ) -> Vec<Effect> {
        let is_at_prompt = self.shell.terminal.prompt().is_some();
        if key.code == KeyCode::Enter && is_at_prompt && self.done(cx, lab) {
            let has_question = self.open_question(cx).is_some();
            return if has_question { self.ask_question(cx) } else { self.leave(cx, lab) };
        }

        self.keys = KeyOwner::Shell;
        let terminal = &self.shell.terminal;
        match key.code {
            KeyCode::PageUp if !terminal.is_full_screen() => self.scroll(Command::PageUp),
            KeyCode::PageDown if !terminal.is_full_screen() => self.scroll(Command::PageDown),
            _ => {
                let bytes = encode_key(key, terminal.screen().application_cursor());
                return self.send_input(cx, lab, bytes);
            }
        }
        Vec::new()
    }

    /// Scrolls by half a page, because a long checklist hides the shell's top rows.
    pub(super) fn scroll(&mut self, key: Command) {
        let terminal = &mut self.shell.terminal;
        let rows = usize::from(terminal.screen().size().0 / 2);
        if key == Command::PageUp {
            terminal.scroll_up(rows);
        } else {
            terminal.scroll_down(rows);
        }
    }

    /// As in other terminals, an editor or a pager gets the wheel as arrow keys.
    pub(crate) fn on_wheel(
        &mut self,
        cx: &Context,
        lab: &LabState,
        arrow: Command,
        rows: usize,
    ) -> Vec<Effect> {
        let terminal = &mut self.shell.terminal;
        if terminal.is_full_screen() {
            let code = if arrow == Command::Up { KeyCode::Up } else { KeyCode::Down };
            let bytes = encode_key(&code.into(), terminal.screen().application_cursor());
            return self.send_input(cx, lab, bytes.repeat(rows));
        }

        if arrow == Command::Up {
            terminal.scroll_up(rows);
        } else {
            terminal.scroll_down(rows);
        }
        Vec::new()
    }

    pub(crate) fn paste(&mut self, cx: &Context, lab: &LabState, text: &str) -> Vec<Effect> {
        let terminal = &mut self.shell.terminal;
        terminal.scroll_to_end();

        // Readline garbles a paste that is taller than the terminal, as the handout's settings are.
        let is_at_prompt = terminal.input_state() == InputState::EmptyPrompt;
        let (typed, pasted) =
            split_here_document(text).filter(|_| is_at_prompt).unwrap_or(("", text));
        let mut bytes = encode_paste(typed, false);
        bytes.extend(encode_paste(pasted, terminal.screen().bracketed_paste()));
        self.send_input(cx, lab, bytes)
    }

    /// Enter may have completed a task, so it triggers a check.
    pub(super) fn send_input(
        &mut self,
        cx: &Context,
        lab: &LabState,
        bytes: Vec<u8>,
    ) -> Vec<Effect> {
        let Some(node) = self.node.clone().filter(|_| !bytes.is_empty()) else { return Vec::new() };
        self.shell.terminal.on_input(&bytes);
        let is_submitted = bytes.contains(&b'\r');
        self.has_worked_here |= is_submitted;
        if is_submitted && self.lesson_covers_shell(cx, lab) {
            self.mark_as_read(cx, lab);
        }

        let mut effects = vec![Effect::ShellInput(node, bytes)];
        if is_submitted && self.watch_state(cx).is_some() {
            effects.push(Effect::Send(RunCommand::Recheck { delayed: true }));
        }
        effects
    }
}
