//! The screen's inputs (messages) and outputs (effects).

use std::{path::PathBuf, time::Duration};

use crossterm::event::KeyEvent;

use super::{
    Destination, RunCommand,
    answers::{
        certificates::{FolderContents, FolderRequest},
        etcd::{Answers, SaveError},
        nodes::{LoginResult, SshRoute},
    },
    backups::{BackupJob, BackupReport},
    edits::{EditJob, EditReport},
    importing::{ImportJob, ImportReport},
    input::form::Completion,
    live::Exercise,
    pages::welcome::ClusterSummary,
    replay::{SeekResult, nested::LoadedReplay},
};
use crate::{
    cluster::{Address, Cluster, MemberName},
    engine::status::Status,
    event::{Finding, Stamped, Step},
    history::{chapters::Chapter, timeline::Timeline},
    practice::Check,
    reconcile::operation::Operation,
    ssh::prompt::{PresentedHostKey, Prompt, Reply},
    training::faults::InjectedFault,
};

/// An input to the screen: a key, a run event, or the result of an [`Effect`]. Errors are full
/// sentences for display, unless noted otherwise.
pub enum Msg {
    /// Time since the screen opened: the first message of every batch.
    Tick(Duration),
    Key(KeyEvent),
    /// Pasted text, as the terminal sent it.
    Paste(String),
    /// An event of the run.
    Run(Box<Stamped>),
    /// The result of [`Effect::Seek`].
    SeekDone(Box<SeekResult>),
    /// The result of [`Effect::OpenReplay`].
    ReplayLoaded(Result<Box<LoadedReplay>, String>),
    /// The result of [`Effect::InjectFault`]. The error is a lower-case clause.
    FaultInjected(Result<(), String>),
    /// The result of [`Effect::ProbeFault`].
    FaultProbed {
        node: MemberName,
        /// One result per check; empty if the node cannot be reached.
        passed: Vec<bool>,
    },
    /// The result of a status poll.
    Refreshed(Box<Status>),
    /// The progress or result of [`Effect::Backup`].
    Backup(Box<BackupReport>),
    /// The result of [`Effect::Edit`].
    Edit(EditReport),
    /// The result of [`Effect::Import`].
    Import(ImportReport),
    /// The path of the saved report.
    ReportWritten(Result<PathBuf, String>),
    /// More of a replay's log was read.
    LogExtended {
        timeline: Timeline,
        /// The chapters, each with its narration.
        chapters: Vec<(Chapter, Option<String>)>,
        /// The run has not ended yet.
        running: bool,
        /// Warnings about unreadable parts of the log.
        notes: String,
    },
    /// The run's threads have ended: there are no more events.
    EngineExited,
    /// A thread of the run waits for the user's answer.
    Prompt {
        /// Matches the reply to the prompt.
        id: u64,
        prompt: Prompt,
    },
    /// A host has presented its key.
    HostKey(PresentedHostKey),
    LoginFinished {
        address: Address,
        login: LoginResult,
    },
    /// Progress of building the practice machines.
    BuildProgress {
        percent: u8,
        task: String,
    },
    /// The practice machines are built; the error can have several lines.
    BuildFinished(Result<(), String>),
    /// The results of checking whether this computer can run practice machines.
    HostChecked(Vec<Check>),
    /// A node's SSH route, resolved from the SSH config.
    RouteResolved {
        name: MemberName,
        route: SshRoute,
    },
    /// A cluster known from an earlier run, with its status.
    ClusterFound(ClusterSummary),
    /// The path of the saved cluster file.
    Saved(Result<PathBuf, SaveError>),
    /// The result of [`Effect::ReadFolder`].
    FolderRead {
        request: Box<FolderRequest>,
        result: Result<Box<FolderContents>, String>,
    },
    /// The result of [`Effect::CompletePath`].
    PathCompleted {
        /// The path, up to the cursor.
        prefix: String,
        completion: Completion,
    },
    /// The folder that the signing requests were written to.
    CsrsWritten(Result<PathBuf, String>),
    /// The path of a saved artifact. The error is a lower-case clause.
    ArtifactSaved {
        artifact: Artifact,
        result: Result<String, String>,
    },
    /// Output of the shell on a node.
    Shell(Vec<u8>),
    /// The shell's output shows a known mistake.
    ShellFinding(Finding),
    /// The shell has ended, with the reason as a clause.
    ShellEnded(String),
    /// The window's new size, in columns and rows.
    Resized(u16, u16),
    /// The process resumed (SIGCONT), so the terminal's contents are unknown.
    Redraw,
    /// The program was asked to suspend (SIGTSTP).
    Suspend,
    /// Ctrl-C arrived as a signal (SIGINT).
    Interrupt,
    /// SIGTERM, SIGHUP, or a closed terminal: exit without confirmation.
    Terminate,
}

/// A side effect for the front end to perform.
pub enum Effect {
    /// Open a page. `update` handles this itself, so it never reaches the front end.
    Open(Destination),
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
    /// Resolve a node's address, then log in and survey it. Responds with [`Msg::RouteResolved`]
    /// and, if there is an address, [`Msg::LoginFinished`].
    TryLogin {
        name: MemberName,
        /// The host alias to look up in the SSH config.
        alias: String,
        address: Option<Address>,
        /// The cluster as entered so far.
        cluster: Box<Cluster>,
    },
    /// Write the cluster file; responds with [`Msg::Saved`].
    Save {
        answers: Box<Answers>,
        /// An existing file may be moved aside.
        move_aside: bool,
    },
    /// Read a folder of certificates; responds with [`Msg::FolderRead`].
    ReadFolder(Box<FolderRequest>),
    /// Complete a path; responds with [`Msg::PathCompleted`].
    CompletePath {
        /// The path, up to the cursor.
        prefix: String,
    },
    /// Write keys and signing requests for a CA; responds with [`Msg::CsrsWritten`].
    WriteCsrs {
        /// The cluster as entered so far.
        cluster: Box<Cluster>,
        /// The folder of the cluster file.
        folder: String,
        /// The members that need a certificate; empty means all.
        members: Vec<MemberName>,
        /// Descriptions of the existing certificates' problems.
        problems: Vec<String>,
    },
    /// Save an artifact; responds with [`Msg::ArtifactSaved`].
    SaveArtifact(Artifact),
    /// Open a shell on a node.
    OpenShell {
        node: MemberName,
        rows: u16,
        columns: u16,
    },
    ResizeShell {
        rows: u16,
        columns: u16,
    },
    /// Send keystrokes to the shell.
    ShellInput(Vec<u8>),
    CloseShell,
    /// Replay a run on top of this screen; responds with [`Msg::ReplayLoaded`].
    OpenReplay(ReplaySource),
    /// Break practice machines; responds with [`Msg::FaultInjected`].
    InjectFault(Exercise),
    /// Run a fault's checks on a node; responds with [`Msg::FaultProbed`].
    ProbeFault {
        fault: InjectedFault,
        node: MemberName,
    },
    /// Ask all members for their status; responds with [`Msg::Refreshed`].
    Refresh,
    /// Work with backups; responds with [`Msg::Backup`].
    Backup(BackupJob),
    /// Read or change local files; responds with [`Msg::Edit`].
    Edit(EditJob),
    /// Find or save a running cluster; responds with [`Msg::Import`].
    Import(ImportJob),
    /// Write a report of this run; responds with [`Msg::ReportWritten`].
    Report,
    /// Read a replay's log up to `to_ms` milliseconds into the run.
    Seek {
        to_ms: u64,
    },
    /// Release the terminal until the program is in the foreground again.
    Suspend,
    /// Clear the terminal and redraw everything.
    Redraw,
    /// Close the screen.
    Exit(Exit),
}

/// Files that the user can save from a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artifact {
    /// The plan as text, to attach to a change ticket.
    Plan {
        /// The value for `quorate up --plan`.
        number: String,
        text: String,
    },
    /// A support bundle.
    Bundle,
    /// The files that Kubernetes needs to connect to the cluster.
    Kubernetes,
    /// New certificates.
    Certificates,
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
    /// Start the same run again, and reopen the screen.
    Rerun,
    /// Reopen the screen with a read-only check of all members.
    Check,
    /// Repair what a check has found; the plan is shown first.
    Repair,
    /// Run an operation; its plan is shown first.
    Operate {
        operation: &'static Operation,
        /// Index of the selected node.
        node: usize,
    },
    /// Carry out [`super::Context::request`]; the plan is shown first.
    Requested,
    /// The user chose what to do next: [`super::Context::menu_choice`].
    MenuChoice,
    /// The terminal is gone, or the system asked quorate to exit.
    Terminated,
}

impl Exit {
    /// Whether another run follows on the same screen.
    #[must_use]
    pub fn starts_run(self) -> bool {
        match self {
            Self::UndoAll
            | Self::StartOver
            | Self::Rerun
            | Self::Check
            | Self::Repair
            | Self::Operate { .. }
            | Self::Requested => true,
            Self::Quit | Self::Saved | Self::Back | Self::MenuChoice | Self::Terminated => false,
        }
    }
}
