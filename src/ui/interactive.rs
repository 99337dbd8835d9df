//! Connects the screen to [`crate::app`]: shows the wizard and one run after another, and carries
//! out the screen's jobs. The engine, the log and the exit codes are those of plain output.

mod backups;
pub(crate) mod building;
#[warn(clippy::disallowed_methods)] // pure
mod next_run;
mod reload;
pub(crate) mod replay;
mod services;
pub(crate) mod wizard;

use std::{
    io,
    ops::ControlFlow,
    sync::{
        Arc,
        mpsc::{Receiver, channel},
    },
    thread::{self, JoinHandle},
};

use openssl::x509::X509;

pub(crate) use self::next_run::NextAction;
use self::{next_run::NextRun, reload::reload, services::RunServices};
use crate::{
    app::{
        Error, Exit, FailedTo, Result,
        certificates::new_ca,
        cluster_file::LoadedCluster,
        connector::{network, ssh_connector},
        disposable,
        edits::{PendingEdits, start_gate},
        launch::{claim_cluster, create_log, set_course, set_start_time},
    },
    event::{Ended, Intent, RunEvent},
    logic::{
        record::{Entry, Record},
        run_view::cluster::ClusterState,
    },
    pki::{Authority, describe::issuer},
    runtime::{
        engine::{self, Run, RunCommand, RunConfig, connector::ssh::SshConnector},
        history::{lock::RunLock, run_log::RunLog, runs},
        ssh::{network::Network, ssh_config},
    },
    ui::{
        screen::{self, Capabilities, Context, Model, OpenedFrom, PageId, RunMode, live},
        terminal,
    },
};

/// The wizard's SSH login. The run reuses it, so that nothing is asked twice.
pub(crate) struct SharedLogin {
    pub connector: Arc<SshConnector>,
    /// Routes the connector's prompts to the current screen.
    pub relay: Arc<terminal::PrompterSlot>,
}

/// The wizard page that started a run, and its SSH login. `None` for `quorate up`.
pub(crate) type Origin<'a> = Option<(OpenedFrom, Option<&'a SharedLogin>)>;

/// What a run shares with the runs before and after it.
#[derive(Clone, Copy)]
struct Session<'a> {
    accept_new: bool,
    login: Option<&'a SharedLogin>,
    back: Option<OpenedFrom>,
    edits: &'a PendingEdits,
    opens_drill: bool,
    last_seen: Option<&'a ClusterState>,
}

/// Shows one run after another until the user leaves. Each reads the files again. They share a log,
/// which begins with `preface`, until the user starts over.
pub(crate) fn run_loop(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    first: &RunConfig,
    accept_new: bool,
    origin: Origin<'_>,
    mut preface: Vec<Entry>,
) -> Result<NextAction> {
    let mut config = RunConfig { keep_open: true, ..first.clone() };
    let (mut loaded, mut log, edits) = (loaded.clone(), None, PendingEdits::new(&loaded.file));
    edits.add_certificates(&loaded, &mut config)?;
    let mut next = NextRun::new(first.intent, first.approved, Arc::clone(&first.request));
    let mut last_seen = None;
    loop {
        if !confirm_disposable(terminal, &loaded)? {
            return Ok(NextAction::Exit(Exit::Stopped));
        }
        set_course(&loaded, &mut config)?;
        let session = Session {
            accept_new,
            login: origin.and_then(|(_, login)| login),
            back: next.opened_from(origin.map(|(page, _)| page)),
            edits: &edits,
            opens_drill: next.opens_drill,
            last_seen: last_seen.as_ref(),
        };
        let preface = std::mem::take(&mut preface);
        let outcome = run_once(terminal, &loaded, config.clone(), session, &mut log, preface)?;
        last_seen.clone_from(&outcome.cluster);
        if let ControlFlow::Break(action) = next.decide(outcome) {
            return Ok(action);
        }
        (config.intent, config.approved, config.request) =
            (next.intent, next.approved, Arc::clone(&next.request));
        log.take_if(|_| next.starts_over);
        config.reviewed.take_if(|_| !next.keeps_reviewed_plan);
        // Only a plan that applies the file shows what an edit does.
        if !config.applies_file() {
            edits.discard();
        }
        let gone = [&first.request, &config.request].map(|request| request.consents.gone.clone());
        if !reload(terminal, &mut loaded, &mut config, &edits, &gone.concat())? {
            return Ok(NextAction::Exit(Exit::Usage));
        }
    }
}

/// Asks for the cluster's name if its file calls the machines disposable. `false` if the user quits.
fn confirm_disposable(terminal: &mut terminal::Session, loaded: &LoadedCluster) -> Result<bool> {
    if !disposable::needs_confirmation(loaded) {
        return Ok(true);
    }
    let model = Model::from(Context {
        page: PageId::Disposable,
        spec: Some(loaded.spec.clone()),
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        ..Context::default()
    });
    let exit = terminal::show_page(terminal, model).failed_to("use the terminal")?;
    (exit == screen::Exit::Rerun)
        .then(|| disposable::confirm(loaded))
        .transpose()
        .map(|done| done.is_some())
}

fn run_once(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    mut config: RunConfig,
    Session { accept_new, login, back, edits, opens_drill, last_seen }: Session<'_>,
    shared_log: &mut Option<RunLog>,
    preface: Vec<Entry>,
) -> Result<terminal::Outcome> {
    let now = jiff::Timestamp::now();
    set_start_time(&mut config, now);
    let lock = claim_cluster(loaded, &config)?;
    let log = shared_log.take().map_or_else(|| create_log(&config), Ok)?.with_preface(preface);
    let has_exercises = config.practice && config.intent != Intent::Reset;
    let earlier_runs = has_exercises.then(|| {
        let started = config.start_event("");
        let earlier = runs::newest_first(log.path());
        runs::continued_lab(earlier.filter(|run| run.has_same_cluster(&started)))
    });
    let earlier_runs = earlier_runs.unwrap_or_default();
    let (prompter, questions) = terminal::prompter();
    let connector = if let Some(login) = login {
        login.relay.set(Some(Arc::new(prompter)));
        login
            .connector
            .with_login(loaded.cluster.login.clone())
            .with_jump(loaded.jump.clone())
            .with_guard(disposable::guard(loaded))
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
    let (intent, is_approved) = (config.intent, config.approved);
    let (request, course) = (Arc::clone(&config.request), config.course.unwrap_or_default());
    let run = engine::start(config, connector).failed_to("start")?;
    if has_exercises {
        services.enable_exercises(run.commands.clone());
    }
    let commands = start_gate::spawn(run.commands.clone(), edits.clone())?;
    let (events, log_thread) = spawn_log_writer(run, log, lock)?;
    let renew = Authority::read(&loaded.cluster.tls.ca, now.as_second()).is_ok()
        || new_ca::is_needed(loaded);
    let zone = jiff::tz::TimeZone::system();
    let mut model = Model::from(Context {
        signer,
        spec: Some(loaded.spec.clone()),
        used_for: loaded.used_for,
        opens_drill,
        is_approved,
        mode,
        request,
        course,
        live: live::State::after(course, &earlier_runs),
        home: Some(ssh_config::home()),
        practice_dir: loaded.custom_practice_dir(),
        is_disposable: loaded.disposable && !loaded.practice,
        is_rootless: network(loaded) != Network::Host,
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        offset: Some(zone.to_offset(now)),
        capabilities: Capabilities { renew, back, ..Capabilities::for_intent(intent) },
        ..Context::default()
    });
    model.run.earlier = last_seen.cloned();
    let backend = terminal::RunBackend {
        events,
        commands: commands.clone(),
        questions,
        services: Some(Arc::new(services)),
    };
    let outcome = terminal::run_screen(terminal, model, backend).failed_to("use the terminal")?;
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
        Err(_) => return Err(Error::other("internal error in the log; please report it")),
    }
    Ok(outcome)
}

/// Writes every event to the log, even after the screen is closed, and passes it on to the screen.
/// Releases the cluster's `lock` once the run cannot continue, because the screen may stay open.
fn spawn_log_writer(
    run: Run,
    mut log: RunLog,
    mut lock: Option<RunLock>,
) -> io::Result<(Receiver<Record>, JoinHandle<Result<RunLog>>)> {
    let (events, receiver) = channel();
    let log_thread = thread::Builder::new().name("log".to_owned()).spawn(move || {
        let mut written = Ok(());
        for record in &run.events {
            if written.is_ok() {
                written = log.write(&record);
            }
            if matches!(record.event, RunEvent::Judged { ended } if ended != Ended::Incomplete) {
                drop(lock.take());
            }
            // The send fails once the screen is closed.
            let _ = events.send(record);
        }
        run.join();
        written.failed_to(format!("write {}", log.path().display()))?;
        Ok(log)
    })?;
    Ok((receiver, log_thread))
}
