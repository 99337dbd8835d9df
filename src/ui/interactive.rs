//! Connects the screen to [`crate::app`]: shows the wizard and one run after another, and carries
//! out the screen's jobs. The engine, the log and the exit codes are those of plain output.

mod backups;
pub(crate) mod building;
mod keys;
mod new_members;
#[warn(clippy::disallowed_methods)] // pure
mod next_run;
mod reload;
pub(crate) mod replay;
mod services;
pub(crate) mod wizard;

use std::{ops::ControlFlow, path::Path, sync::Arc};

use jiff::Timestamp;
use openssl::x509::X509;

pub(crate) use self::next_run::NextAction;
use self::{keys::KeyOffer, next_run::NextRun, reload::reload, services::RunServices};
use crate::{
    app::{
        Exit, FailedTo, Result,
        certificates::{ca_key, new_ca},
        cluster_file::LoadedCluster,
        connector::{for_cluster, network, new_connector},
        disposable,
        edits::PendingEdits,
        keys::missing as missing_keys,
        launch::{run_config, set_course, set_start_time},
        replacement::new_machine,
        run::{Claim, Run},
        status::for_run::RunStatus,
    },
    logic::{
        record::{Event, Intent},
        run_view::{cluster::ClusterState, history::History},
    },
    pki::{Authority, describe::issuer},
    runtime::{
        engine::{RunCommand, RunConfig, Vault, connector::ssh::SshConnector},
        history::{run_log::RunLog, runs},
        ssh::{network::Network, ssh_config},
    },
    ui::{
        screen::{
            self, Capabilities, Computer, Context, Model, OpenedFrom, PageId, PlanOrigin,
            RunInputs, RunMode, lab::LabState,
        },
        terminal,
    },
};

/// The SSH login of one visit to the screen. All its runs reuse it, so that nothing is asked twice.
pub(crate) struct SharedLogin {
    pub connector: Arc<SshConnector>,
    /// Routes the connector's prompts to the current screen.
    pub relay: Arc<terminal::PrompterSlot>,
}

impl SharedLogin {
    /// Takes over the passwords and the options of an `earlier` connector.
    fn new(earlier: Option<&SshConnector>) -> Self {
        let relay = Arc::new(terminal::PrompterSlot::default());
        let prompter = Arc::clone(&relay) as Arc<_>;
        let connector = match earlier {
            Some(earlier) => earlier.with_prompter(prompter),
            None => new_connector(prompter, false),
        };
        Self { connector: Arc::new(connector), relay }
    }
}

/// The wizard page that started a run, and its SSH login. `None` for `quorate up`.
pub(crate) type Origin<'a> = Option<(OpenedFrom, Option<&'a SharedLogin>)>;

/// What a run shares with the runs before and after it.
struct Session<'a> {
    login: &'a SharedLogin,
    back: Option<OpenedFrom>,
    edits: &'a PendingEdits,
    opens_drill: bool,
    is_unattended: bool,
    /// The user has not asked for this run, so it must not prompt.
    is_automatic: bool,
    last_seen: Option<&'a ClusterState>,
    history: &'a History,
    plan_origin: Option<Box<PlanOrigin>>,
}

/// Shows one run after another until the user leaves. Each reads the files again. They share a log,
/// which begins with `preface`, until the user starts over.
pub(crate) fn run_loop(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    first: &RunConfig,
    connector: Option<&SshConnector>,
    origin: Origin<'_>,
    mut preface: Vec<Event>,
) -> Result<NextAction> {
    let mut config = RunConfig { keep_open: true, ..first.clone() };
    let mut loaded = loaded.clone();
    let mut log = None;
    let edits = PendingEdits::new(&loaded.file);
    edits.adapt_to_kept_cluster(&mut loaded, &mut config)?;
    edits.add_certificates(&loaded, &mut config)?;

    let mut next = NextRun::new(first.intent, first.approved, Arc::clone(&first.request));
    let mut last_seen = None;
    let mut history = History::default();
    let mut plan_origin = None;
    let own_login = SharedLogin::new(connector);
    let login = origin.and_then(|(_, login)| login).unwrap_or(&own_login);
    let mut key_offer = KeyOffer::new(login, origin.map(|(page, _)| page));

    loop {
        if !confirm_disposable(terminal, &loaded)? {
            return Ok(NextAction::Exit(Exit::Stopped));
        }
        if missing_keys(&loaded).iter().any(|key| config.vault.lacks_key(key.path())) {
            if let ControlFlow::Break(action) = key_offer.show(terminal, &mut loaded)? {
                return Ok(action);
            }
            config.vault = edits.open_vault(&loaded)?;
            edits.add_certificates(&loaded, &mut config)?;
        }

        set_course(&loaded, &mut config)?;
        let session = Session {
            login,
            back: next.opened_from(origin.map(|(page, _)| page)),
            edits: &edits,
            opens_drill: next.opens_drill,
            is_unattended: false,
            is_automatic: next.is_automatic,
            last_seen: last_seen.as_ref(),
            history: &history,
            plan_origin,
        };
        let preface = std::mem::take(&mut preface);
        let mut outcome = run_once(terminal, &loaded, config.clone(), session, &mut log, preface)?;
        plan_origin = outcome.origin.take();
        last_seen.clone_from(&outcome.cluster);
        history.clone_from(&outcome.history);
        if let ControlFlow::Break(action) = next.decide(outcome) {
            return Ok(action);
        }

        let continues =
            next.intent == Intent::Up && next.request.operation == config.request.operation;
        configure_next_run(&mut config, &next);
        if next.starts_over {
            log = None;
        }
        // Only a plan that applies the file, a replacement and a repaired operation show what an edit does.
        if !config.applies_file() && config.request.operation.replaced().is_none() && !continues {
            edits.discard();
        }
        let gone = [&first.request, &config.request].map(|request| request.consents.gone.clone());
        if !reload(terminal, &mut loaded, &mut config, &edits, &gone.concat())? {
            return Ok(NextAction::Exit(Exit::Usage));
        }
    }
}

fn configure_next_run(config: &mut RunConfig, next: &NextRun) {
    config.intent = next.intent;
    config.approved = next.approved;
    config.request = Arc::clone(&next.request);
    if !next.keeps_reviewed_plan {
        config.reviewed = None;
    }
}

/// Shows `up` without asking, and closes the screen when the run has its result.
pub(crate) fn run_unattended(loaded: &LoadedCluster) -> Result<Exit> {
    let mut config =
        RunConfig { approved: true, keep_open: true, ..run_config(loaded, Intent::Up)? };
    let session = Session {
        login: &SharedLogin::new(None),
        back: None,
        edits: &PendingEdits::new(&loaded.file),
        opens_drill: false,
        is_unattended: true,
        is_automatic: false,
        last_seen: None,
        history: &History::default(),
        plan_origin: None,
    };
    session.edits.add_certificates(loaded, &mut config)?;

    let mut terminal = terminal::Session::default();
    let outcome = run_once(&mut terminal, loaded, config, session, &mut None, Vec::new())?;
    Ok(outcome.ended.map_or(Exit::Stopped, Exit::from))
}

/// Asks for the cluster's name if its file calls the machines disposable. `false` if the user quits.
fn confirm_disposable(terminal: &mut terminal::Session, loaded: &LoadedCluster) -> Result<bool> {
    if !disposable::needs_confirmation(loaded) {
        return Ok(true);
    }
    let model = Model::from(Context {
        page: PageId::Disposable,
        inputs: Arc::new(RunInputs {
            cluster: Some(Arc::clone(&loaded.cluster)),
            ..RunInputs::default()
        }),
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        ..Context::default()
    });
    let exit = terminal::show_page(terminal, model).failed_to("use the terminal")?;
    if exit != screen::Exit::Rerun {
        return Ok(false);
    }

    disposable::confirm(loaded)?;
    Ok(true)
}

fn run_once(
    terminal: &mut terminal::Session,
    loaded: &LoadedCluster,
    mut config: RunConfig,
    session: Session<'_>,
    shared_log: &mut Option<RunLog>,
    preface: Vec<Event>,
) -> Result<terminal::Outcome> {
    let Session { login, back, edits, opens_drill, is_unattended, .. } = session;
    let now = Timestamp::now();
    set_start_time(&mut config, now);
    let claim = Claim::new(loaded, &config, shared_log.take())?.with_preface(preface);

    let continues_lab = config.lab.is_some() && config.intent != Intent::Reset;
    let earlier_runs =
        if continues_lab { earlier_lab_runs(&config, claim.log_path()) } else { Vec::new() };
    let course = config.lab.as_ref().map_or_default(|lab| lab.course);
    let mut student = LabState::after(course, &earlier_runs);
    student.opens_drill = opens_drill;
    if let Some(lab) = &mut config.lab {
        lab.begun_by_hand = student.earlier.unfinished_nodes().into_iter().cloned().collect();
    }

    let (prompter, questions) = terminal::prompter();
    login.relay.set(Some(Arc::new(prompter)));
    let connector = for_cluster(&login.connector, loaded);
    let connector =
        Arc::new(connector.with_replaced(new_machine(loaded, &config.request.operation)));

    let mode = RunMode::from(config.policy.machines);
    let RunConfig { intent, approved: is_approved, .. } = config;
    let request = Arc::clone(&config.request);
    let vault = Arc::clone(&config.vault);
    let signer = certificate_issuer(&vault);

    let log_path = claim.log_path().to_owned();
    let mut services =
        RunServices::new(loaded, vault, Arc::clone(&connector), log_path, edits.clone());
    config.status = Some(RunStatus::new(loaded, &connector));
    if intent == Intent::Check {
        // Any other run writes to the folder itself, so the watch begins after it.
        drop(services.watch_folder());
    }
    let connector =
        if session.is_automatic { Arc::new(connector.non_interactive()) } else { connector };
    let (run, events) = Run::start(config, connector, edits.clone(), claim)?;
    if continues_lab {
        services.enable_exercises(run.commands());
    }

    let renew = can_renew(loaded, now);
    let mut model = Model::from(Context {
        mode,
        inputs: Arc::new(RunInputs {
            request,
            is_approved,
            cluster: Some(Arc::clone(&loaded.cluster)),
            used_for: loaded.cluster.purpose.application(),
            signer,
            course,
        }),
        capabilities: Capabilities { renew, back, ..Capabilities::for_intent(intent) },
        ..cluster_context(loaded, now)
    });
    model.lab = student;
    model.is_unattended = is_unattended;
    model.run.earlier = session.last_seen.cloned();
    model.run.history.clone_from(session.history);
    model.inherit(session.plan_origin);
    model.sync();

    let backend = terminal::RunBackend {
        events,
        commands: run.commands(),
        questions,
        services: Some(Arc::new(services)),
    };
    let outcome = terminal::run_screen(terminal, model, backend).failed_to("use the terminal");
    match &outcome {
        Ok(outcome) if outcome.ended.is_none() => stop_run(terminal, &run, outcome.exit)?,
        Ok(_) => {}
        // The window was closed while a frame was drawn. A drill still has to be undone.
        Err(_) => run.send(RunCommand::Stop { at_once: true }),
    }
    let finished = run.finish()?;
    terminal.print_on_exit(finished.log_warning);
    *shared_log = finished.log;
    outcome
}

/// The runs of the lab that a run with this `config` and `log` continues.
fn earlier_lab_runs(config: &RunConfig, log: &Path) -> Vec<runs::Run> {
    let started = config.start_event("");
    runs::continued_lab(runs::newest_first(log).filter(|run| run.has_same_cluster(&started)))
}

/// The issuer of the first node's certificate.
fn certificate_issuer(vault: &Vault) -> Option<String> {
    let files = vault.node_files().values().next()?;
    let certificate = X509::from_pem(files.cert.as_bytes()).ok()?;
    Some(issuer(&certificate))
}

fn can_renew(loaded: &LoadedCluster, now: Timestamp) -> bool {
    // Without the key of its own CA, a renewal says where to find it. There is no CA team to ask.
    Authority::read(&loaded.cluster.tls.ca, now.as_second()).is_ok()
        || ca_key::is_own(&loaded.cluster.tls.ca)
        || new_ca::is_needed(loaded)
}

/// The part of the screen's context that depends on this computer, not on the run.
fn cluster_context(loaded: &LoadedCluster, now: Timestamp) -> Context {
    let zone = jiff::tz::TimeZone::system();
    Context {
        computer: Arc::new(Computer {
            home: Some(ssh_config::home()),
            offset: Some(zone.to_offset(now)),
            practice_dir: loaded.custom_practice_dir(),
            is_rootless: network(loaded) != Network::Host,
            current_dir: None,
        }),
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        ..Context::default()
    }
}

/// Keeps a run from beginning new changes, after the user has left its screen with `exit`.
fn stop_run(terminal: &mut terminal::Session, run: &Run, exit: screen::Exit) -> Result<()> {
    // The run may take a while to stop, unless it only waits at its plan or for the user.
    if !matches!(
        exit,
        screen::Exit::Back
            | screen::Exit::BackToNodes
            | screen::Exit::Check
            | screen::Exit::Rerun
            | screen::Exit::Requested
    ) {
        terminal.release()?;
    }
    run.send(RunCommand::Stop { at_once: exit == screen::Exit::Terminated });
    Ok(())
}
