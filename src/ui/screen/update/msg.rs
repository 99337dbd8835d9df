//! The screen's inputs.

use std::time::Duration;

use crossterm::event::{KeyEvent, MouseEvent};

use crate::{
    cluster::{MemberName, Secret},
    logic::record::Record,
    runtime::{
        history::{chapters::Chapter, timeline::Timeline},
        ssh::prompt::{PresentedHostKey, Prompt},
    },
    ui::screen::{
        frame::{CopiedTo, JobError},
        model::job::{JobProgress, JobResult},
        replay::{LoadedReplay, SeekResult},
    },
};

/// An input to the screen: a key, a run event, or the result of an effect.
pub enum Msg {
    /// Time since the screen opened: the first message of every batch.
    Tick(Duration),
    Key(KeyEvent),
    Mouse(MouseEvent),
    /// Pasted text, as the terminal sent it.
    Paste(String),
    /// An event of the run.
    Run(Box<Record>),
    /// The result of `Effect::Seek`.
    SeekDone(Box<SeekResult>),
    /// The result of `Effect::OpenReplay`.
    ReplayLoaded(Result<Box<LoadedReplay>, JobError>),
    /// A job is still running, and reports its progress.
    Progress(JobProgress),
    /// A job has finished.
    Done(JobResult),
    /// More of a replay's log was read.
    LogExtended {
        timeline: Timeline,
        /// The chapters, each with its narration.
        chapters: Vec<Chapter>,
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
    /// What the user will type into the shell, and a recording has to leave out.
    SudoPassword(MemberName, Secret),
    /// Output of the shell on a node.
    Shell(MemberName, Vec<u8>),
    /// An outage of the shell's connection has begun (`true`), or ended.
    ShellSilent(MemberName, bool),
    /// The shell has ended: with `exit`, or else for this reason.
    ShellEnded(MemberName, Option<String>),
    /// The result of `Effect::Copy`.
    Copied(CopiedTo),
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
