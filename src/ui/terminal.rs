//! The terminal front end: owns the terminal, the main loop, and the threads that wait for keys,
//! signals and the run. [`crate::ui::screen`] decides what is shown.

mod building;
mod by_hand;
mod clipboard;
pub mod colors;
mod dedup_backend;
mod effects;
pub mod guard;
mod input;
mod jobs;
mod login;
mod main_loop;
mod prompter;
mod replay;
pub mod route;
mod services;
mod session;
mod signals;
mod wizard;

use std::{
    io,
    sync::{
        Arc,
        mpsc::{Receiver, Sender, SyncSender},
    },
    thread,
};

use ratatui::Frame;

pub use self::{
    building::show_build_progress,
    by_hand::ShellOpener,
    login::try_login,
    prompter::{GatedPrompter, PrompterSlot, Question, ScreenPrompter, prompter},
    replay::{ReplayOptions, replay},
    services::{Service, Services},
    session::Session,
    wizard::{WizardBackend, wizard},
};
use self::{effects::EffectRunner, services::set_capabilities};
use crate::{
    logic::{
        record::{Record, RunOutcome},
        run_view::{cluster::ClusterState, history::History},
        steps::Request,
    },
    ui::screen::{
        Appearance, Exit, JobResult, Model, Msg, PlanOrigin, RunCommand, exit_summary, view,
    },
};

/// The channels to a run, and the services that carry out the jobs of its screen.
pub struct RunBackend {
    pub events: Receiver<Record>,
    pub commands: Sender<RunCommand>,
    /// The receiver returned by [`prompter()`].
    pub questions: Receiver<Question>,
    /// Without services, the screen only shows the run.
    pub services: Option<Arc<dyn Services>>,
}

/// How the user left the screen.
#[derive(Debug)]
pub struct Outcome {
    pub exit: Exit,
    /// `None` if the run had not ended yet.
    pub ended: Option<RunOutcome>,
    /// The request for the next run, after [`Exit::Requested`].
    pub request: Arc<Request>,
    /// The cluster as it was last seen.
    pub cluster: Option<ClusterState>,
    /// What has happened so far, for the next run to continue.
    pub history: History,
    pub origin: Option<Box<PlanOrigin>>,
}

/// Shows a run until the user leaves. The session prints a summary at its end.
///
/// The run may still be in progress on return: see [`Outcome::ended`].
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen(session: &mut Session, model: Model, backend: RunBackend) -> io::Result<Outcome> {
    run_screen_with(session, model, backend, view)
}

/// Like [`run_screen`], with another view.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn run_screen_with(
    session: &mut Session,
    mut model: Model,
    backend: RunBackend,
    view: impl FnMut(&Model, &mut Frame<'_>),
) -> io::Result<Outcome> {
    let RunBackend { events, commands, questions, services } = backend;
    set_capabilities(&mut model.capabilities, services.as_deref());
    let mut effects =
        EffectRunner { services, commands: Some(commands), ..EffectRunner::default() };
    let exit = session.show(&mut model, view, &mut effects, |effects, messages| {
        forward_events(events, messages.clone())?;
        prompter::forward(questions, effects.pending.clone(), messages.clone())
    })?;
    if matches!(exit, Exit::Quit | Exit::Saved) {
        session.print_on_exit(exit_summary::lines(&model));
    }
    Ok(Outcome {
        exit,
        origin: model.take_origin(exit),
        ended: model.run.ended,
        cluster: model.run.last_seen_cluster(),
        history: model.cx.run.history,
        request: Arc::clone(&model.cx.inputs.request),
    })
}

/// Shows a page that needs no run and no service, until the user leaves it.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn show_page(session: &mut Session, mut model: Model) -> io::Result<Exit> {
    session.show(&mut model, view, &mut EffectRunner::default(), |_, _| Ok(()))
}

/// Shows a page and the `questions` of `work`. Returns [`Exit::Rerun`] once that is done, and does
/// not wait for it if the user leaves.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn show_page_during(
    session: &mut Session,
    mut model: Model,
    questions: Receiver<Question>,
    work: impl FnOnce() + Send + 'static,
) -> io::Result<Exit> {
    session.show(&mut model, view, &mut EffectRunner::default(), |effects, messages| {
        prompter::forward(questions, effects.pending.clone(), messages.clone())?;
        jobs::spawn("page".to_owned(), messages, move |_| {
            work();
            Some(JobResult::PageWorkFinished)
        })
    })
}

fn forward_events(events: Receiver<Record>, messages: SyncSender<Msg>) -> io::Result<()> {
    thread::Builder::new().name("events".to_owned()).spawn(move || {
        for record in events {
            // A closed inbox means that the screen is closed; the run log still gets everything.
            if messages.send(Msg::Run(Box::new(record))).is_err() {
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
