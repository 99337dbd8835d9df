//! The terminal front end: owns the terminal, the main loop, and the threads that wait for keys,
//! signals and the run. [`crate::screen`] decides what is shown.

mod backups;
mod building;
mod by_hand;
mod dedup_backend;
mod input;
mod main_loop;
mod prompter;
mod replay;
mod session;
mod signals;
pub mod terminal;
mod wizard;

use std::{
    io,
    path::PathBuf,
    sync::{
        Arc,
        mpsc::{Receiver, Sender, SyncSender},
    },
    thread,
};

use ratatui::Frame;

use self::prompter::PendingPrompts;
pub use self::{
    backups::BackupRunner,
    building::show_build_progress,
    by_hand::ShellOpener,
    prompter::{GatedPrompter, PrompterSlot, Question, ScreenPrompter, prompter},
    replay::{ReplayOptions, replay},
    session::Session,
    wizard::{Files, ImportRunner, LocalScan, WizardServices, wizard},
};
use crate::{
    cluster::MemberName,
    engine::status::Status,
    event::{Ended, Stamped},
    history::run_log_reader::RunLogReader,
    screen::{
        Appearance, Artifact, Capabilities, Effect, Exit, Model, Msg, ReplaySource, RunCommand,
        edits::{EditJob, EditReport},
        live::Exercise,
        view,
        widgets::exit_summary,
    },
    steps::Request,
    training::faults::InjectedFault,
};

/// Saves an artifact to disk, and returns its path. The error is a lower-case clause.
pub type ArtifactSaver = dyn Fn(&Artifact) -> Result<String, String> + Send + Sync;

/// Breaks practice machines, and checks their repair.
pub trait FaultService: Send + Sync {
    /// Injects the exercise's fault, and records it in the run's log.
    ///
    /// # Errors
    /// If the fault cannot be injected. The message is a lower-case clause.
    fn inject(&self, exercise: &Exercise) -> Result<(), String>;

    /// Runs the fault's checks on `node`. Returns nothing if the node cannot be reached.
    fn probe(&self, fault: InjectedFault, node: &MemberName) -> Vec<bool>;
}

pub type EditRunner = dyn Fn(EditJob) -> EditReport + Send + Sync;

/// The screen's connection to a run.
pub struct RunLink {
    pub events: Receiver<Stamped>,
    pub commands: Sender<RunCommand>,
    /// The receiver returned by [`prompter()`].
    pub questions: Receiver<Question>,
    /// Saves files; `None` hides the commands that need it.
    pub save_artifact: Option<Arc<ArtifactSaver>>,
    /// Opens shells on nodes; `None` hides that command.
    pub shell_opener: Option<ShellOpener>,
    /// Asks the members for their status; without it, the page is never refreshed.
    pub poll_status: Option<Arc<dyn Fn() -> Status + Send + Sync>>,
    /// Breaks practice machines; `None` hides that command.
    pub faults: Option<Arc<dyn FaultService>>,
    /// `None` hides the backups.
    pub backups: Option<Arc<BackupRunner>>,
    /// `None` hides the changes that edit local files.
    pub edits: Option<Arc<EditRunner>>,
    /// Recorded runs; `None` hides the replay and the report.
    pub archive: Option<Arc<dyn Archive>>,
}

impl RunLink {
    fn enable_services(&self, capabilities: &mut Capabilities) {
        capabilities.edit = self.edits.is_some();
        capabilities.inject_faults = self.faults.is_some();
        capabilities.backups = self.backups.is_some();
        capabilities.refresh = self.poll_status.is_some();
        capabilities.save = self.save_artifact.is_some();
        capabilities.shell = self.shell_opener.is_some();
        capabilities.archive = self.archive.is_some();
    }

    /// Creates a link with all optional services turned off.
    #[must_use]
    pub fn new(
        events: Receiver<Stamped>,
        commands: Sender<RunCommand>,
        questions: Receiver<Question>,
    ) -> Self {
        let (save_artifact, shell_opener, poll_status, faults, archive) =
            (None, None, None, None, None);
        Self {
            events,
            commands,
            questions,
            save_artifact,
            shell_opener,
            poll_status,
            faults,
            backups: None,
            edits: None,
            archive,
        }
    }
}

/// Access to run logs, for replays and reports.
pub trait Archive: Send + Sync {
    /// Opens a recorded run for a replay.
    ///
    /// # Errors
    /// If the run log cannot be read. The message is a sentence.
    fn open_log(&self, source: ReplaySource) -> Result<(RunLogReader, ReplayOptions), String>;

    /// Writes this run's report to a new file.
    ///
    /// # Errors
    /// If the report cannot be written. The message is a sentence.
    fn report(&self) -> Result<PathBuf, String>;
}

/// How the user left the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub exit: Exit,
    /// `None` if the run had not ended yet.
    pub ended: Option<Ended>,
    /// The user has started the plan.
    pub went: bool,
    /// The request for the next run, after [`Exit::Requested`].
    pub request: Arc<Request>,
}

/// Shows a run until the user leaves. The session prints a summary at its end.
///
/// The run may still be in progress on return: see [`Outcome::ended`].
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen(session: &mut Session, model: Model, link: RunLink) -> io::Result<Outcome> {
    run_screen_with(session, model, link, view)
}

/// Like [`run_screen`], with another view.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen_with(
    session: &mut Session,
    mut model: Model,
    link: RunLink,
    view: impl FnMut(&Model, &mut Frame<'_>),
) -> io::Result<Outcome> {
    link.enable_services(&mut model.capabilities);
    let RunLink { events, commands, questions, save_artifact, shell_opener, .. } = link;
    let RunLink { poll_status, faults, backups, edits, archive, .. } = link;
    let mut replay_seek_tx: Option<Sender<u64>> = None;
    let mut shell: Option<by_hand::OpenShell> = None;
    // The screen can close before the engine confirms the start.
    let mut went = false;
    let pending = PendingPrompts::default();
    let forwarded = pending.clone();
    let start_threads = move |messages: &SyncSender<Msg>| {
        forward_events(events, messages.clone())?;
        prompter::forward(questions, forwarded, messages.clone())
    };
    let exit = session.show(&mut model, view, start_threads, |effect, messages| match effect {
        // The send fails once the run has ended, which is harmless.
        Effect::Send(command) => {
            went |= matches!(command, RunCommand::Go | RunCommand::RunUntil { .. });
            drop(commands.send(command));
        }
        Effect::Edit(job) => {
            let edits = edits.clone();
            spawn_job("edit", messages, move || Some(Msg::Edit(edits?(job))));
        }
        Effect::Reply { id, reply } => pending.answer(id, reply),
        Effect::OpenShell { node, rows, columns } => {
            // Only one shell can be open at a time.
            shell = None;
            let start = |shell_opener| {
                by_hand::OpenShell::start(shell_opener, &node, (rows, columns), messages)
            };
            match shell_opener.as_ref().map(start).transpose() {
                Ok(started) => shell = started,
                Err(error) => tracing::error!("failed to open a shell on {node}: {error}"),
            }
        }
        Effect::ResizeShell { rows, columns } => shell.iter().for_each(|s| s.resize(rows, columns)),
        Effect::ShellInput(bytes) => {
            if let Some(shell) = &shell {
                shell.send_keys(bytes);
            }
        }
        Effect::CloseShell => shell = None,
        Effect::SaveArtifact(artifact) => {
            if let Some(save_artifact) = save_artifact.clone() {
                spawn_job("keep", messages, move || {
                    let result = save_artifact(&artifact);
                    Some(Msg::ArtifactSaved { artifact, result })
                });
            }
        }
        Effect::InjectFault(exercise) => {
            if let Some(faults) = faults.clone() {
                spawn_job("damage", messages, move || {
                    Some(Msg::FaultInjected(faults.inject(&exercise)))
                });
            }
        }
        Effect::ProbeFault { fault, node } => {
            if let Some(faults) = faults.clone() {
                spawn_job("probe", messages, move || {
                    Some(Msg::FaultProbed { passed: faults.probe(fault, &node), node })
                });
            }
        }
        Effect::Refresh => {
            if let Some(poll_status) = poll_status.clone() {
                spawn_job("status", messages, move || {
                    Some(Msg::Refreshed(Box::new(poll_status())))
                });
            }
        }
        Effect::Backup(job) => backups::spawn(backups.clone(), job, messages),
        Effect::Report => {
            if let Some(archive) = archive.clone() {
                spawn_job("report", messages, move || Some(Msg::ReportWritten(archive.report())));
            }
        }
        Effect::OpenReplay(source) => {
            if let Some(archive) = archive.clone() {
                match replay::spawn_embedded(move || archive.open_log(source), messages.clone()) {
                    Ok(seek_tx) => replay_seek_tx = Some(seek_tx),
                    Err(error) => tracing::error!("failed to show a run again: {error}"),
                }
            }
        }
        Effect::Seek { to_ms } => {
            if let Some(seek_tx) = &replay_seek_tx {
                // The send fails once the replay is closed.
                let _ = seek_tx.send(to_ms);
            }
        }
        _ => {}
    })?;
    drop(shell);
    if matches!(exit, Exit::Quit | Exit::Saved) {
        session.print_on_exit(exit_summary::lines(&model));
    }
    Ok(Outcome {
        exit,
        ended: model.run.ended,
        went: went || model.run.went,
        request: model.cx.request,
    })
}

/// Shows a page that needs no run and no service, until the user leaves it.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn show_page(session: &mut Session, mut model: Model) -> io::Result<Exit> {
    session.show(&mut model, view, |_| Ok(()), |_, _| {})
}

/// Does slow work on its own thread, so that keys still respond, and sends the result.
fn spawn_job(
    name: &str,
    messages: &SyncSender<Msg>,
    work: impl FnOnce() -> Option<Msg> + Send + 'static,
) {
    let messages = messages.clone();
    let started = thread::Builder::new().name(name.to_owned()).spawn(move || {
        if let Some(msg) = work() {
            // The send fails once the screen is closed.
            drop(messages.send(msg));
        }
    });
    if let Err(error) = started {
        tracing::error!("failed to start the thread {name}: {error}");
    }
}

fn forward_events(events: Receiver<Stamped>, messages: SyncSender<Msg>) -> io::Result<()> {
    thread::Builder::new().name("events".to_owned()).spawn(move || {
        for stamped in events {
            // A closed inbox means that the screen is closed; the run log still gets everything.
            if messages.send(Msg::Run(Box::new(stamped))).is_err() {
                return;
            }
        }
        drop(messages.send(Msg::EngineExited));
    })?;
    Ok(())
}

/// Detects the terminal's capabilities from environment variables.
///
/// `NO_COLOR` counts if it is set and not empty (no-color.org). The Linux console's font lacks most
/// of the symbols, and a locale without UTF-8 has none.
#[must_use]
pub fn detect_appearance(variable: impl Fn(&str) -> Option<String>) -> Appearance {
    let set = |name| variable(name).filter(|value| !value.is_empty());
    let term = set("TERM").unwrap_or_default();
    let locale = set("LC_ALL").or_else(|| set("LC_CTYPE")).or_else(|| set("LANG"));
    let utf8 = locale.is_some_and(|l| {
        let l = l.to_ascii_lowercase();
        l.contains("utf-8") || l.contains("utf8")
    });
    Appearance {
        color: set("NO_COLOR").is_none() && term != "dumb",
        ascii: !utf8 || term == "linux",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_capabilities_from_the_environment() {
        for (environment, color, ascii) in [
            (vec![("LANG", "C.UTF-8"), ("TERM", "xterm")], true, false),
            (vec![("LANG", "C.UTF-8"), ("TERM", "xterm"), ("NO_COLOR", "")], true, false),
            (vec![("LANG", "C.UTF-8"), ("TERM", "xterm"), ("NO_COLOR", "1")], false, false),
            (vec![("LANG", "de_DE.utf8"), ("LC_ALL", "C"), ("TERM", "xterm")], true, true),
            (vec![("LANG", "C.UTF-8"), ("TERM", "linux")], true, true),
            (vec![], true, true),
        ] {
            let variable = |name: &str| {
                environment.iter().find(|(n, _)| *n == name).map(|(_, v)| (*v).to_owned())
            };
            assert_eq!(detect_appearance(variable), Appearance { color, ascii }, "{environment:?}");
        }
    }
}
