//! The screen's outputs.

use super::{Destination, EntryId, HandOver, dialog::shared::SharedDialog};
use crate::{
    cluster::MemberName,
    logic::{script::Step, steps::Request},
    runtime::{
        engine::RunCommand,
        ssh::{prompt::Reply, shell::ShellAccount},
    },
};

/// A side effect. `J` and `D` are the jobs and the dialogs of the folder that returns it.
pub enum Effect<J, D> {
    /// Open a page. `update` handles this itself, so it never reaches the front end.
    Open(Destination),
    /// Open a dialog, in front of any other. `update` handles all dialogs itself.
    Ask(D),
    /// Open a dialog after those that are open.
    AskLater(D),
    AskShared(SharedDialog),
    /// Let quorate do this work, once the lab has agreed. `update` handles this too.
    HandOver(HandOver),
    /// Carry out an entry that the lab has added to a menu. `update` handles this too.
    Choose(EntryId),
    /// Close the screen for another run, which shows its plan first. `update` turns this into
    /// [`Exit::Requested`].
    Start(Box<Request>),
    /// Send a command to the engine.
    Send(RunCommand),
    /// Answer a waiting thread.
    Reply {
        /// The ID of the prompt.
        id: u64,
        reply: Reply,
    },
    /// Enable or disable SSH prompts. While disabled, they get no answer.
    AcceptPrompts(bool),
    /// Cancel all login attempts, and ignore their results.
    CancelLogins,
    /// Do slow work in the background; responds with `Msg::Done`.
    Job(J),
    /// Complete the path in a field, up to the cursor. `update` turns this into a job.
    CompletePath {
        prefix: String,
    },
    /// Open a shell on a node, in place of its last one.
    OpenShell {
        node: MemberName,
        account: ShellAccount,
        rows: u16,
        columns: u16,
    },
    ResizeShell {
        node: MemberName,
        rows: u16,
        columns: u16,
    },
    /// Send keystrokes to the shell.
    ShellInput(MemberName, Vec<u8>),
    /// Answer sudo's prompt in the shell with the password from the login.
    TypeSudoPassword(MemberName),
    CloseShells,
    /// Replay a run on top of this screen; responds with `Msg::ReplayLoaded`.
    OpenReplay(ReplaySource),
    /// Read a replay's log up to `to_ms` milliseconds into the run.
    Seek {
        to_ms: u64,
    },
    /// Put text on the clipboard; responds with `Msg::Copied`.
    Copy(String),
    /// Release the terminal until the program is in the foreground again.
    Suspend,
    /// Clear the terminal and redraw everything.
    Redraw,
    /// Close the screen.
    Exit(Exit),
}

impl<J, D> Effect<J, D> {
    pub(crate) fn start(request: impl Into<Request>) -> Vec<Self> {
        vec![Self::Start(Box::new(request.into()))]
    }

    pub(crate) fn opens_dialog(&self) -> bool {
        matches!(self, Self::Ask(_) | Self::AskLater(_) | Self::AskShared(_))
    }

    /// The same effect, with the job and dialog types that wrap those of all folders.
    pub(crate) fn widen<K: From<J>, E: From<D>>(self) -> Effect<K, E> {
        match self {
            Self::Open(destination) => Effect::Open(destination),
            Self::Ask(dialog) => Effect::Ask(dialog.into()),
            Self::AskLater(dialog) => Effect::AskLater(dialog.into()),
            Self::AskShared(dialog) => Effect::AskShared(dialog),
            Self::HandOver(work) => Effect::HandOver(work),
            Self::Choose(id) => Effect::Choose(id),
            Self::Start(request) => Effect::Start(request),
            Self::Send(command) => Effect::Send(command),
            Self::Reply { id, reply } => Effect::Reply { id, reply },
            Self::AcceptPrompts(is_on) => Effect::AcceptPrompts(is_on),
            Self::CancelLogins => Effect::CancelLogins,
            Self::Job(job) => Effect::Job(job.into()),
            Self::CompletePath { prefix } => Effect::CompletePath { prefix },
            Self::OpenShell { node, account, rows, columns } => {
                Effect::OpenShell { node, account, rows, columns }
            }
            Self::ResizeShell { node, rows, columns } => {
                Effect::ResizeShell { node, rows, columns }
            }
            Self::ShellInput(node, keys) => Effect::ShellInput(node, keys),
            Self::TypeSudoPassword(node) => Effect::TypeSudoPassword(node),
            Self::CloseShells => Effect::CloseShells,
            Self::OpenReplay(source) => Effect::OpenReplay(source),
            Self::Seek { to_ms } => Effect::Seek { to_ms },
            Self::Copy(text) => Effect::Copy(text),
            Self::Suspend => Effect::Suspend,
            Self::Redraw => Effect::Redraw,
            Self::Exit(exit) => Effect::Exit(exit),
        }
    }
}

/// How far an [`Effect::Copy`] has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CopiedTo {
    Clipboard,
    Tmux,
    /// The terminal was offered the text. Most ignore that, and none confirms it.
    TerminalOnly {
        /// The package that would reach this desktop's clipboard.
        missing_package: Option<&'static str>,
    },
}

/// A run to replay on top of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplaySource {
    /// This run, from its start.
    CurrentRun,
    /// The demo run that ships with quorate, starting at the given step.
    Recorded(Step),
}

/// Why the screen was closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    Quit,
    /// The user saved the plan to run it later.
    Saved,
    /// The user typed the cluster's name to undo everything. The next review follows.
    UndoAll,
    /// Like [`Self::UndoAll`], but removes the packages too, so that every step can be done again.
    StartOver,
    /// Return to the page that started the run. The wizard keeps all answers.
    Back,
    /// Return to the wizard's Nodes page.
    BackToNodes,
    /// Start the same run again, and reopen the screen.
    Rerun,
    /// Reopen the screen with a read-only check of all members.
    Check,
    /// Like [`Self::Check`], but then opens the drill if the cluster is healthy.
    CheckForDrill,
    /// Like [`Self::Check`], because the cluster's files have changed, or the network is back.
    AutomaticCheck,
    /// Repair what a check has found; the plan is shown first.
    Repair,
    /// Carry out [`RunInputs::request`](super::RunInputs); the plan is shown first.
    Requested,
    /// The wizard has its outcome, or the practice machines are built.
    Done,
    /// The terminal is gone, or the system asked quorate to exit.
    Terminated,
}

impl Exit {
    /// Whether another run follows on the same screen.
    pub fn starts_run(self) -> bool {
        match self {
            Self::UndoAll
            | Self::StartOver
            | Self::Rerun
            | Self::Check
            | Self::CheckForDrill
            | Self::AutomaticCheck
            | Self::Repair
            | Self::Requested => true,
            Self::Quit
            | Self::Saved
            | Self::Back
            | Self::BackToNodes
            | Self::Done
            | Self::Terminated => false,
        }
    }
}
