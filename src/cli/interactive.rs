//! Runs in the TUI, with the same engine, log and exit codes as plain output.

mod backups;
pub(super) mod building;
mod edits;
mod exercises;
mod reload;
mod services;
mod start_gate;
pub(super) mod wizard;

use std::{
    io,
    sync::{
        Arc,
        mpsc::{Receiver, channel},
    },
    thread::{self, JoinHandle},
};

use color_eyre::eyre::{Report, Result, WrapErr};
use openssl::x509::X509;

use self::{edits::PendingEdits, reload::reload, services::RunServices};
use super::support::{
    find::LoadedCluster,
    launch::{claim_cluster, create_log, set_start_time},
    machines::{network, ssh_connector},
};
use crate::{
    cli::exit::Exit,
    event::{Ended, Intent},
    logic::{
        record::Record,
        steps::{Operation, Request},
    },
    pki::{Authority, describe::issuer},
    runtime::{
        engine::{self, Run, RunCommand, RunConfig, connector::ssh::SshConnector},
        history::{self, run_log::RunLog, runs},
        ssh::network::Network,
    },
    ui::{
        screen::{self, Capabilities, Context, Model, OpenedFrom, RunMode, live},
        terminal,
    },
};

/// The wizard's SSH login. The run reuses it, so that nothing is asked twice.
pub(super) struct SharedLogin {
    pub connector: Arc<SshConnector>,
    /// Routes the connector's prompts to the current screen.
    pub relay: Arc<terminal::PrompterSlot>,
}

/// What to do after a run in the TUI.
pub(super) enum NextAction {
    Exit(Exit),
    /// Return to the wizard.
    Back {
        /// The run succeeded.
        is_up: bool,
    },
}

/// The wizard page that started a run, and its SSH login. `None` for `quorate up`.
pub(super) type Origin<'a> = Option<(OpenedFrom, Option<&'a SharedLogin>)>;

/// What a run shares with the runs before and after it.
#[derive(Clone, Copy)]
struct Session<'a> {
    accept_new: bool,
    login: Option<&'a SharedLogin>,
    back: Option<OpenedFrom>,
    edits: &'a PendingEdits,
    opens_drill: bool,
}

/// Shows one run after another until the user leaves. All of them share one log, and each reads
/// the files again.
pub(super) fn run_loop(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    config: &RunConfig,
    accept_new: bool,
    origin: Origin<'_>,
) -> Result<NextAction> {
    let mut next = RunConfig { keep_open: true, ..config.clone() };
    let (mut loaded, mut log, edits) = (loaded.clone(), None, PendingEdits::new(&loaded.file));
    edits.add_extra_names(&loaded, &mut next)?;
    // The cluster has been up in this session, and the current plan came from its page.
    let (mut is_up, mut is_change) = (false, false);
    let mut opens_drill = false;
    // A repair keeps the command's consents, but must never repeat its operation, such as a restore.
    let apply = Arc::new(Request {
        operation: Operation::Apply,
        consents: config.request.consents.clone(),
    });
    loop {
        let in_wizard = origin.is_some();
        let back = origin.map(|(page, _)| page);
        let back = if is_change { Some(OpenedFrom::Cluster { in_wizard }) } else { back };
        let session = Session {
            accept_new,
            login: origin.and_then(|(_, login)| login),
            back,
            edits: &edits,
            opens_drill,
        };
        let terminal::Outcome { exit, ended, request } =
            run_once(terminal, &loaded, next.clone(), session, &mut log)?;
        opens_drill = exit == screen::Exit::CheckForDrill;
        let succeeded = matches!(ended, Some(Ended::Well | Ended::WithFindings));
        is_up = (is_up || succeeded) && next.intent != Intent::Reset;
        is_change &= next.intent != Intent::Reset;
        let exit = if exit == screen::Exit::Back && is_change && !succeeded {
            screen::Exit::Check
        } else {
            exit
        };
        match (exit, ended) {
            // After a reset, review the setup.
            (screen::Exit::Rerun, Some(Ended::Well)) if next.intent == Intent::Reset => {
                let starts_over =
                    next.request.operation == Operation::Reset { remove_packages: true };
                let approved = config.approved && config.intent == Intent::Up && !starts_over;
                (next.intent, next.approved, next.request) =
                    (Intent::Up, approved, Arc::clone(&apply));
            }
            (screen::Exit::Rerun, _) => {}
            (exit @ (screen::Exit::UndoAll | screen::Exit::StartOver), _) => {
                (next.intent, next.approved, next.reviewed) = (Intent::Reset, true, None);
                let operation =
                    Operation::Reset { remove_packages: exit == screen::Exit::StartOver };
                next.request =
                    Arc::new(Request { operation, consents: next.request.consents.clone() });
            }
            // A check compares the cluster with its file, whatever the last run was asked to do.
            (screen::Exit::Check | screen::Exit::CheckForDrill, _) => {
                (next.intent, next.request, is_change) = (Intent::Check, Arc::default(), false);
            }
            (screen::Exit::Repair | screen::Exit::Requested, _) => {
                next.request =
                    if exit == screen::Exit::Requested { request } else { Arc::clone(&apply) };
                (next.intent, next.approved, next.reviewed) = (Intent::Up, false, None);
                is_change = true;
            }
            (screen::Exit::Back, _) => return Ok(NextAction::Back { is_up }),
            (screen::Exit::Saved, _) => return Ok(NextAction::Exit(Exit::Success)),
            (_, Some(ended)) => return Ok(NextAction::Exit(ended.into())),
            (_, None) => return Ok(NextAction::Exit(Exit::Stopped)),
        }
        // Only a plan that applies the file shows what an edit does.
        if !next.applies_file() {
            edits.discard();
        }
        let gone = [&config.request, &next.request].map(|request| request.consents.gone.clone());
        if !reload(terminal, &mut loaded, &mut next, &edits, &gone.concat())? {
            return Ok(NextAction::Exit(Exit::Usage));
        }
    }
}

fn run_once(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    mut config: RunConfig,
    Session { accept_new, login, back, edits, opens_drill }: Session<'_>,
    shared_log: &mut Option<RunLog>,
) -> Result<terminal::Outcome> {
    let now = jiff::Timestamp::now();
    set_start_time(&mut config, now);
    let _lock = claim_cluster(loaded, &config)?;
    let log = shared_log.take().map_or_else(|| create_log(&config), Ok)?;
    let has_exercises = config.practice && config.intent != Intent::Reset;
    let earlier_exercises = has_exercises.then(|| {
        let started = config.start_event("");
        let earlier = runs::newest_first(log.path());
        history::exercises::so_far(earlier.filter(|run| run.has_same_cluster(&started)))
    });
    let (prompter, questions) = terminal::prompter();
    let connector = if let Some(login) = login {
        login.relay.set(Some(Arc::new(prompter)));
        login.connector.with_login(loaded.cluster.login.clone())
    } else {
        ssh_connector(loaded, Arc::new(prompter), accept_new)
    };
    let connector = Arc::new(connector.with_replaced(config.request.operation.replaced().cloned()));
    let mode = if config.practice { RunMode::Practice } else { RunMode::Live };
    let vault = Arc::clone(&config.vault);
    let first = vault.node_files().values().next();
    let signer = first.and_then(|files| X509::from_pem(files.cert.as_bytes()).ok());
    let signer = signer.map(|certificate| issuer(&certificate));
    let log_path = log.path().to_owned();
    let mut services =
        RunServices::new(loaded, vault, Arc::clone(&connector), log_path, edits.clone());
    let (intent, request) = (config.intent, Arc::clone(&config.request));
    let run = engine::start(config, connector).wrap_err("failed to start")?;
    if has_exercises {
        services.enable_exercises(run.commands.clone());
    }
    let commands = start_gate::spawn(run.commands.clone(), edits.clone())?;
    let (events, log_thread) = spawn_log_writer(run, log)?;
    let renew = Authority::read(&loaded.cluster.tls.ca, now.as_second()).is_ok();
    let zone = jiff::tz::TimeZone::system();
    let model = Model::from(Context {
        signer,
        used_for: loaded.used_for,
        opens_drill,
        mode,
        request,
        live: live::State::resume(earlier_exercises.unwrap_or_default()),
        practice_dir: loaded.custom_practice_dir(),
        is_rootless: network(loaded) != Network::Host,
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        offset: Some(zone.to_offset(now)),
        capabilities: Capabilities { renew, back, ..Capabilities::for_intent(intent) },
        ..Context::default()
    });
    let link = terminal::RunLink {
        events,
        commands: commands.clone(),
        questions,
        services: Some(Arc::new(services)),
    };
    let outcome =
        terminal::run_screen(terminal, model, link).wrap_err("failed to use the terminal")?;
    if outcome.ended.is_none() {
        // The run may take a while to stop, unless it only waits at its plan.
        if !matches!(outcome.exit, screen::Exit::Back | screen::Exit::Check) {
            terminal.release()?;
        }
        // The user left, so begin no new change. The send fails if the run has ended.
        let _ =
            commands.send(RunCommand::Stop { at_once: outcome.exit == screen::Exit::Terminated });
    }
    let _ = commands.send(RunCommand::Leave);
    drop(commands);
    match log_thread.join() {
        Ok(log) => *shared_log = Some(log?),
        Err(_) => return Err(Report::msg("internal error in the log; please report it")),
    }
    Ok(outcome)
}

/// Writes every event to the log, even after the screen is closed, and passes it on to the screen.
fn spawn_log_writer(
    run: Run,
    mut log: RunLog,
) -> io::Result<(Receiver<Record>, JoinHandle<Result<RunLog>>)> {
    let (events, receiver) = channel();
    let log_thread = thread::Builder::new().name("log".to_owned()).spawn(move || {
        let mut written = Ok(());
        for record in &run.events {
            if written.is_ok() {
                written = log.write(&record).map_err(Report::from);
            }
            // The send fails once the screen is closed.
            let _ = events.send(record);
        }
        run.join();
        written.wrap_err_with(|| format!("failed to write {}", log.path().display()))?;
        Ok(log)
    })?;
    Ok((receiver, log_thread))
}
