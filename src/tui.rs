//! The terminal front end: owns the terminal, the main loop, and the threads that wait for keys,
//! signals and the run. [`crate::screen`] decides what is shown.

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

use self::prompter::Pending;
pub use self::{
    building::while_building,
    by_hand::ShellOpener,
    prompter::{GatedPrompter, PrompterSlot, Question, ScreenPrompter, prompter},
    replay::{Showing, replay},
    session::Session,
    wizard::{Files, LookAround, WizardServices, wizard},
};
use crate::{
    cluster::MemberName,
    engine::status::Status,
    event::{Ended, Stamped},
    history::run_log_reader::RunLogReader,
    screen::{Effect, Exit, Keep, Look, Model, Msg, Order, Watch, view, widgets::farewell},
    steps::training::faults::Mishap,
};

/// Saves an artifact to disk, and returns its path. The error is a clause.
pub type Keeps = dyn Fn(&Keep) -> Result<String, String> + Send + Sync;

/// Injects a fault into practice machines. The error is a clause.
pub type Damages = dyn Fn(Mishap, &[MemberName]) -> Result<(), String> + Send + Sync;

/// The screen's connection to a run.
pub struct Link {
    pub events: Receiver<Stamped>,
    pub orders: Sender<Order>,
    /// From [`prompter`].
    pub questions: Receiver<Question>,
    /// Saves files; `None` hides the commands that need it.
    pub keep: Option<Arc<Keeps>>,
    /// Opens shells on nodes; `None` hides that command.
    pub hands: Option<ShellOpener>,
    /// Asks the members for their status; without it, the page is never refreshed.
    pub health: Option<Arc<dyn Fn() -> Status + Send + Sync>>,
    /// Breaks practice machines; `None` hides that command.
    pub damage: Option<Arc<Damages>>,
    /// Recorded runs; `None` hides the replay and the report.
    pub archive: Option<Arc<dyn Archive>>,
}

impl Link {
    /// A link without the optional parts.
    #[must_use]
    pub fn new(
        events: Receiver<Stamped>,
        orders: Sender<Order>,
        questions: Receiver<Question>,
    ) -> Self {
        let (keep, hands, health, damage, archive) = (None, None, None, None, None);
        Self { events, orders, questions, keep, hands, health, damage, archive }
    }
}

/// Recorded runs.
pub trait Archive: Send + Sync {
    /// Opens a recorded run for a replay.
    ///
    /// # Errors
    /// If the run log cannot be read. The message is a sentence.
    fn tape(&self, source: Watch) -> Result<(RunLogReader, Showing), String>;

    /// Writes this run's report to a new file.
    ///
    /// # Errors
    /// If the report cannot be written. The message is a sentence.
    fn report(&self) -> Result<PathBuf, String>;
}

/// How the user left the screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub exit: Exit,
    /// `None` if the run had not ended yet.
    pub ended: Option<Ended>,
}

/// Shows a run until the user leaves. The session prints a summary at its end.
///
/// The run may still be in progress on return: see [`Outcome::ended`].
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen(session: &mut Session, model: Model, link: Link) -> io::Result<Outcome> {
    run_screen_with(session, model, link, view)
}

/// Like [`run_screen`], with another view.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen_with(
    session: &mut Session,
    mut model: Model,
    link: Link,
    view: impl FnMut(&Model, &mut Frame<'_>),
) -> io::Result<Outcome> {
    let Link { events, orders, questions, keep, hands, health, damage, archive } = link;
    model.can.damage = damage.is_some();
    model.can.refresh = health.is_some();
    model.can.keep = keep.is_some();
    model.can.by_hand = hands.is_some();
    model.can.archive = archive.is_some();
    let mut replay_seek_tx: Option<Sender<u64>> = None;
    let mut shell: Option<by_hand::OpenShell> = None;
    let pending = Pending::default();
    let forwarded = pending.clone();
    let start_threads = move |messages: &SyncSender<Msg>| {
        forward_events(events, messages.clone())?;
        prompter::forward(questions, forwarded, messages.clone())
    };
    let exit = session.show(&mut model, view, start_threads, |effect, messages| match effect {
        // The send fails once the run has ended, which is harmless.
        Effect::Order(order) => drop(orders.send(order)),
        Effect::Reply { id, reply } => pending.answer(id, reply),
        Effect::TakeOver { node, rows, columns } => {
            // Only one shell can be open at a time.
            shell = None;
            let start = |hands| by_hand::OpenShell::start(hands, &node, (rows, columns), messages);
            match hands.as_ref().map(start).transpose() {
                Ok(started) => shell = started,
                Err(error) => tracing::error!("failed to open a shell on {node}: {error}"),
            }
        }
        Effect::FitShell { rows, columns } => {
            if let Some(shell) = &shell {
                shell.resize(rows, columns);
            }
        }
        Effect::Type(bytes) => {
            if let Some(shell) = &shell {
                shell.send_keys(bytes);
            }
        }
        Effect::LetGo => shell = None,
        Effect::Keep(artifact) => {
            if let Some(keep) = keep.clone() {
                meanwhile("keep", messages, move || {
                    let how = keep(&artifact);
                    Some(Msg::Kept { keep: artifact, how })
                });
            }
        }
        Effect::Damage { mishap, nodes } => {
            if let Some(damage) = damage.clone() {
                meanwhile("damage", messages, move || Some(Msg::Damaged(damage(mishap, &nodes))));
            }
        }
        Effect::Refresh => {
            if let Some(health) = health.clone() {
                meanwhile("status", messages, move || Some(Msg::Refreshed(Box::new(health()))));
            }
        }
        Effect::Report => {
            if let Some(archive) = archive.clone() {
                meanwhile("report", messages, move || Some(Msg::Reported(archive.report())));
            }
        }
        Effect::Watch(source) => {
            if let Some(archive) = archive.clone() {
                match replay::spawn_embedded(move || archive.tape(source), messages.clone()) {
                    Ok(seek_tx) => replay_seek_tx = Some(seek_tx),
                    Err(error) => tracing::error!("failed to show a run again: {error}"),
                }
            }
        }
        Effect::Wind { to_ms } => {
            if let Some(seek_tx) = &replay_seek_tx {
                // The send fails once the replay is closed.
                let _ = seek_tx.send(to_ms);
            }
        }
        _ => {}
    })?;
    drop(shell);
    if matches!(exit, Exit::Left | Exit::Saved) {
        session.print_on_exit(farewell::lines(&model));
    }
    Ok(Outcome { exit, ended: model.run.ended })
}

/// Does slow work on its own thread, so that keys still respond, and sends the result.
fn meanwhile(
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
        drop(messages.send(Msg::RunGone));
    })?;
    Ok(())
}

/// Detects the terminal's capabilities from environment variables.
///
/// `NO_COLOR` counts if it is set and not empty (no-color.org). The Linux console's font lacks most
/// of the symbols, and a locale without UTF-8 has none.
#[must_use]
pub fn look(variable: impl Fn(&str) -> Option<String>) -> Look {
    let set = |name| variable(name).filter(|value| !value.is_empty());
    let term = set("TERM").unwrap_or_default();
    let locale = set("LC_ALL").or_else(|| set("LC_CTYPE")).or_else(|| set("LANG"));
    let utf8 = locale.is_some_and(|l| {
        let l = l.to_ascii_lowercase();
        l.contains("utf-8") || l.contains("utf8")
    });
    Look { colour: set("NO_COLOR").is_none() && term != "dumb", ascii: !utf8 || term == "linux" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_capabilities_from_the_environment() {
        for (environment, colour, ascii) in [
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
            assert_eq!(look(variable), Look { colour, ascii }, "{environment:?}");
        }
    }
}
