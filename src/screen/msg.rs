//! Messages to the screen, and what it asks of the front end.

use std::{path::PathBuf, time::Duration};

use crossterm::event::KeyEvent;

use super::{
    Destination, RunCommand,
    answers::{
        certificates::{FolderContents, FolderRequest},
        etcd::{Answers, SaveError},
        nodes::{LoginResult, SshRoute},
    },
    input::form::Completion,
    pages::welcome::ClusterSummary,
    replay::{SeekResult, nested::LoadedReplay},
};
use crate::{
    cluster::{Address, Cluster, MemberName},
    engine::status::Status,
    event::{Finding, Stamped, Step},
    history::{chapters::Chapter, timeline::Timeline},
    practice::Check,
    ssh::prompt::{PresentedHostKey, Prompt, Reply},
    steps::{reconcile::operation::Operation, training::faults::InjectedFault},
};

/// What has happened: a key, an event of the run, or the answer to an [`Effect`].
pub enum Msg {
    /// Time since the screen opened: the first message of every batch.
    Tick(Duration),
    Key(KeyEvent),
    /// Pasted text, as the terminal sent it.
    Paste(String),
    /// An event of the run.
    Run(Box<Stamped>),
    /// The log of a replay was read up to a moment.
    SeekDone(Box<SeekResult>),
    /// A run is ready to be replayed on top of this screen; the error is a sentence.
    ReplayLoaded(Result<Box<LoadedReplay>, String>),
    /// Practice machines were broken; the error is a clause.
    FaultInjected(Result<(), String>),
    /// The members have answered.
    Refreshed(Box<Status>),
    /// The report was written to that file; the error is a sentence.
    ReportWritten(Result<PathBuf, String>),
    /// More of a replay's log was read.
    LogExtended {
        timeline: Timeline,
        /// Each with its narration.
        chapters: Vec<(Chapter, Option<String>)>,
        /// The run has not ended yet.
        running: bool,
        /// What could not be read, in words.
        notes: String,
    },
    /// The run's threads have ended: there are no more events.
    EngineExited,
    /// A thread of the run waits for the user's answer.
    Prompt {
        /// Sent back with the answer.
        id: u64,
        prompt: Prompt,
    },
    /// A host has presented its key.
    HostKey(PresentedHostKey),
    /// A login attempt has finished.
    LoginFinished {
        address: Address,
        login: LoginResult,
    },
    /// Progress of building the practice machines.
    BuildProgress {
        /// 0 to 100.
        percent: u8,
        /// The current task.
        task: String,
    },
    /// The practice machines are built; the error can have several lines.
    BuildFinished(Result<(), String>),
    /// This computer was checked.
    HostChecked(Vec<Check>),
    /// How ssh reaches a node.
    RouteResolved {
        name: MemberName,
        route: SshRoute,
    },
    /// A cluster of an earlier run, with its status.
    ClusterFound(ClusterSummary),
    /// The cluster file was written, or why not.
    Saved(Result<PathBuf, SaveError>),
    /// A folder of certificates was read and sorted; the error is a sentence.
    FolderRead {
        request: Box<FolderRequest>,
        result: Result<Box<FolderContents>, String>,
    },
    /// How a typed path can be completed.
    PathCompleted {
        /// The path, up to the cursor.
        prefix: String,
        completion: Completion,
    },
    /// The signing requests are in that folder; the error is a sentence.
    CsrsWritten(Result<PathBuf, String>),
    /// The path of a saved artifact; the error is a clause.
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
    /// The program resumes after a stop: the terminal may show anything.
    Redraw,
    /// The program was asked to suspend (SIGTSTP).
    Suspend,
    /// Ctrl-C arrived as a signal (SIGINT).
    Interrupt,
    /// SIGTERM, SIGHUP, or the terminal is gone: there is nobody left to ask.
    Terminate,
}

/// Something for the front end to do.
pub enum Effect {
    /// Open a page; done before the front end sees any effect.
    Open(Destination),
    /// Send a command to the engine.
    Send(RunCommand),
    /// Answer a waiting thread.
    Reply {
        /// The ID of the prompt.
        id: u64,
        reply: Reply,
    },
    /// Whether the screen accepts questions; if not, they stay unanswered.
    AcceptPrompts(bool),
    /// Cancel all login attempts, and ignore their results.
    CancelLogins,
    /// Find the address of a node, then log in and survey it. The answers are [`Msg::RouteResolved`] and,
    /// if there is an address, [`Msg::LoginFinished`].
    TryLogin {
        name: MemberName,
        /// The name that ssh's configuration may have for it.
        alias: String,
        address: Option<Address>,
        /// The cluster as far as it is known.
        cluster: Box<Cluster>,
    },
    /// Write the cluster file; the answer is [`Msg::Saved`].
    Save {
        answers: Box<Answers>,
        /// An existing file may be moved aside.
        move_aside: bool,
    },
    /// Read a folder of certificates; the answer is [`Msg::FolderRead`].
    ReadFolder(Box<FolderRequest>),
    /// Complete a path; the answer is [`Msg::PathCompleted`].
    CompletePath {
        /// Up to the cursor.
        prefix: String,
    },
    /// Write keys and signing requests for a CA; the answer is [`Msg::CsrsWritten`].
    WriteCsrs {
        /// The cluster as far as it is known.
        cluster: Box<Cluster>,
        /// The folder of the cluster file.
        folder: String,
        /// The members that need a certificate; empty means all.
        members: Vec<MemberName>,
        /// What is wrong with the existing certificates, in sentences.
        problems: Vec<String>,
    },
    /// Save an artifact; the answer is [`Msg::ArtifactSaved`].
    SaveArtifact(Artifact),
    /// Open a shell on a node.
    OpenShell { node: MemberName, rows: u16, columns: u16 },
    /// Resize the shell.
    ResizeShell { rows: u16, columns: u16 },
    /// Send keystrokes to the shell.
    ShellInput(Vec<u8>),
    /// Close the shell.
    CloseShell,
    /// Replay a run on top of this screen; the answer is [`Msg::ReplayLoaded`].
    OpenReplay(ReplaySource),
    /// Break these practice machines; the answer is [`Msg::FaultInjected`].
    InjectFault { fault: InjectedFault, nodes: Vec<MemberName> },
    /// Ask all members for their status; the answer is [`Msg::Refreshed`].
    Refresh,
    /// Write a report of this run; the answer is [`Msg::ReportWritten`].
    Report,
    /// Read the log of a replay up to that moment of the run, in milliseconds.
    Seek { to_ms: u64 },
    /// Release the terminal until the program is in the foreground again.
    Suspend,
    /// Redraw everything, because the terminal may show anything.
    Redraw,
    /// Close the screen.
    Exit(Exit),
}

/// Files that the user can save from a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artifact {
    /// The plan, for a ticket.
    Plan {
        /// The value for `quorate up --plan`.
        number: String,
        text: String,
    },
    /// A support bundle.
    Bundle,
    /// What Kubernetes needs to use the cluster.
    Kubernetes,
    /// New certificates.
    Certificates,
}

/// A run to replay on top of the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplaySource {
    /// This run, from its start.
    CurrentRun,
    /// The recorded run that ships with quorate, from that step on.
    Recorded(Step),
}

/// Why the screen was closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Exit {
    /// The user left.
    Quit,
    /// The user saved the plan and is done for now.
    Saved,
    /// The user typed the cluster's name to undo everything. The next review follows.
    UndoAll,
    /// Return to the wizard, which keeps all answers.
    Back,
    /// Start the same run again, and reopen the screen.
    Rerun,
    /// Check all members, read-only, and reopen the screen for that.
    Check,
    /// Repair what a check has found; the plan is shown first.
    Repair,
    /// Run an operation; its plan is shown first.
    Operate {
        operation: &'static Operation,
        /// The selected node, counted from 0.
        node: usize,
    },
    /// The user chose what to do next: [`super::Context::menu_choice`].
    MenuChoice,
    /// The terminal is gone, or the system asked quorate to exit.
    Terminated,
}
