//! Configures and starts a run, and connects it to the log, signals and plain output.

use std::{
    io::{self, IsTerminal, Write},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::Sender,
    },
    thread,
};

use color_eyre::eyre::{Result, WrapErr};
use signal_hook::{
    consts::{SIGHUP, SIGINT, SIGTERM},
    iterator::Signals,
};

use super::{
    find::{LoadedCluster, find},
    lock_file,
    machines::{ensure_readable, ssh_connector, student},
    renewal::{self, Renewal},
    terminal_table::terminal_table,
};
use crate::{
    base::units::{TimeStyle, utc_time},
    cli::{
        args::{GlobalArgs, Target},
        error::{refusal_error, usage_error},
        exit::Exit,
    },
    event::{Ended, Intent, RunEvent},
    pki::{files, inspect::SOON},
    runtime::{
        engine::{self, RunCommand, RunConfig, Vault, VaultError, connector::ssh::SshConnector},
        history::{
            known,
            lock::{self, RunLock},
            paths::{STATE_DIR_ENV, state_dir},
            run_log::RunLog,
        },
        ssh::prompt::{NoPrompter, Prompter},
    },
    ui::plain::{Reporter, ask},
};

/// Loads the cluster, and prints its warnings to stderr.
pub(crate) fn load_cluster(global: &GlobalArgs, target: &Target) -> Result<LoadedCluster> {
    let loaded = find(target)?;
    if !global.quiet && !global.json {
        for line in loaded.note.iter().chain(&loaded.warnings) {
            writeln!(io::stderr(), "quorate: {line}")?;
        }
    }
    Ok(loaded)
}

pub(crate) fn open_vault(loaded: &LoadedCluster) -> Result<Arc<Vault>> {
    open_renewed_vault(loaded, &[])
}

/// Opens the vault as it will be once the `renewals` are written, in their order.
pub(crate) fn open_renewed_vault(
    loaded: &LoadedCluster,
    renewals: &[Renewal],
) -> Result<Arc<Vault>> {
    ensure_readable(loaded)?;
    let vault = Vault::open_with(&loaded.spec, lock_file::listing(loaded), &|path| {
        let renewed = renewals.iter().rev().find_map(|renewal| renewal.content(path));
        renewed.map_or_else(|| files::read_pem(path), |content| Ok(content.to_vec()))
    });
    vault.map(Arc::new).map_err(|error| {
        let subject =
            if matches!(error, VaultError::Archive(_)) { "release" } else { "certificates" };
        usage_error(format!("failed to read the {subject}: {error}"))
    })
}

pub(crate) fn run_config(loaded: &LoadedCluster, intent: Intent) -> Result<RunConfig> {
    let vault = open_vault(loaded)?;
    let mut config = RunConfig {
        cluster: Arc::clone(&loaded.cluster),
        vault,
        intent,
        practice: loaded.practice,
        student: student(loaded).map(|student| student.to_string()),
        approved: false,
        keep_open: false,
        request: Arc::default(),
        lock: lock_file::open(loaded)?,
        reviewed: None,
        nonce: String::new(),
        expiry_warning_days: SOON,
        started_unix: 0,
        started_at: String::new(),
    };
    set_start_time(&mut config, jiff::Timestamp::now());
    Ok(config)
}

/// Sets the run's start time, and derives a unique nonce from it.
pub(crate) fn set_start_time(config: &mut RunConfig, now: jiff::Timestamp) {
    config.started_at = utc_time(now, TimeStyle::Rfc3339);
    config.started_unix = now.as_second();
    config.nonce = format!("{:x}", now.as_nanosecond());
}

/// Executes a run, and prints it as plain text or JSON.
pub(crate) fn run_plain(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    accept_new: bool,
) -> Result<Exit> {
    run_plain_with(global, loaded, config, plain_connector(global, loaded, accept_new))
}

/// Like [`run_plain`], with a connector that may already have the user's passwords.
pub(crate) fn run_plain_with(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    connector: SshConnector,
) -> Result<Exit> {
    let mut reporter = Reporter::new(io::stdout(), global.output_options());
    let connector = connector.with_replaced(config.request.operation.replaced().cloned());
    let ended = run_engine(global, loaded, config, Arc::new(connector), &mut reporter)?;
    reporter.finish(ended, &terminal_table(reporter.state()))?;
    Ok(ended.into())
}

/// A connector that prompts on the terminal, except with `--json`.
pub(crate) fn plain_connector(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    accept_new: bool,
) -> SshConnector {
    let prompter: Arc<dyn Prompter> =
        if global.json { Arc::new(NoPrompter) } else { Arc::new(ask::TerminalPrompter) };
    ssh_connector(loaded, prompter, accept_new)
}

/// Executes a run. Forwards events to the log and the reporter, and signals and user input to the
/// engine.
pub(crate) fn run_engine<W: Write>(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    mut config: RunConfig,
    connector: Arc<SshConnector>,
    reporter: &mut Reporter<W>,
) -> Result<Ended> {
    let _lock = claim_cluster(loaded, &config)?;
    let mut log = create_log(&config)?;
    let mut renewals = Vec::new();
    if config.applies_file() {
        renewals.extend(renewal::add_extra_names(loaded, &config.vault));
    }
    if !renewals.is_empty() {
        config.vault = open_renewed_vault(loaded, &renewals)?;
    }
    if config.approved {
        write_renewals(&renewals)?;
    }
    let must_ask = config.is_mutating() && !config.approved;
    let mut danger = config.request.operation.snapshot().map(|_| Danger::Restore);
    let run = engine::start(config, connector).wrap_err("failed to start")?;
    forward_signals(run.commands.clone())?;
    let mut ended = Ended::Incomplete;
    // On an error, stop the run between two changes, and report the error once it has ended.
    let mut first_error: Result<()> = Ok(());
    for event in &run.events {
        let mut result = log
            .write(&event)
            .wrap_err_with(|| format!("failed to write {}", log.path().display()))
            .and(reporter.report(&event).wrap_err("failed to write to standard output"));
        match &event.event {
            RunEvent::Found { finding } if finding.id == "clients-need-new-ca" => {
                danger.get_or_insert(Danger::NewCa);
            }
            RunEvent::Ready if must_ask => {
                let renewals = std::mem::take(&mut renewals);
                result = result.and(confirm_start(global, loaded, danger, renewals, &run.commands));
            }
            RunEvent::RunEnded { ended: outcome } => {
                ended = *outcome;
                break;
            }
            _ => {}
        }
        if result.is_err() && first_error.is_ok() {
            // The send fails if the run has already ended.
            let _ = run.commands.send(RunCommand::Stop { at_once: false });
            first_error = result;
        }
    }
    run.join();
    ask::restore_echo();
    first_error.map(|()| ended)
}

/// Records the cluster as known, and locks it if the run makes changes.
pub(crate) fn claim_cluster(loaded: &LoadedCluster, config: &RunConfig) -> Result<Option<RunLock>> {
    let name = &loaded.cluster.name;
    let state_path = || state_dir().map(|dir| dir.display().to_string()).unwrap_or_default();
    known::remember(name, &loaded.file).wrap_err_with(|| {
        format!(
            "failed to save the cluster in {}; use {STATE_DIR_ENV} to choose another folder",
            state_path()
        )
    })?;
    // Read-only runs need no lock.
    let run_lock = config.is_mutating().then(|| lock::acquire(name)).transpose();
    run_lock.map_err(|error| refusal_error(error.to_string()))
}

pub(crate) fn create_log(config: &RunConfig) -> Result<RunLog> {
    RunLog::create(&config.cluster.name, &config.started_at).wrap_err("failed to create the log")
}

/// A plan that starts only once the user has typed the cluster's name.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Danger {
    Restore,
    NewCa,
}

/// Asks for confirmation on a separate thread, so that Ctrl-C still stops the run. The `renewals`
/// are written once the user agrees.
fn confirm_start(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    danger: Option<Danger>,
    renewals: Vec<Renewal>,
    commands: &Sender<RunCommand>,
) -> Result<()> {
    let name = &loaded.cluster.name;
    let (word, text, advice) = if danger == Some(Danger::Restore) {
        let text = "Nothing has been changed yet. To replace all data, type the cluster's name: ";
        (name.to_string(), text.to_owned(), format!("use --confirm {name}"))
    } else if danger == Some(Danger::NewCa) {
        let text = "Nothing has been changed yet. Clients without the new CA will be locked out. To \
                    change the CA, type the cluster's name: ";
        (
            name.to_string(),
            text.to_owned(),
            "give the clients the new CA, then use --yes".to_owned(),
        )
    } else {
        let text = format!(
            "Nothing has been changed yet. To see every command: quorate plan {name}\nType go to start: "
        );
        ("go".to_owned(), text, format!("review `quorate plan {name}`, then use --yes"))
    };
    if global.json || !io::stdin().is_terminal() {
        return Err(refusal_error(format!(
            "nothing was changed: there is no terminal to ask whether to start; {advice}"
        )));
    }
    let commands = commands.clone();
    thread::Builder::new().name("go".to_owned()).spawn(move || {
        let mut go = ask::line(&text).is_some_and(|answer| answer.trim() == word);
        if go && let Err(error) = write_renewals(&renewals) {
            let _ = writeln!(io::stderr(), "quorate: {error:#}");
            go = false;
        }
        let command = if go { RunCommand::Go } else { RunCommand::Stop { at_once: false } };
        // The send fails if the run has already ended.
        let _ = commands.send(command);
    })?;
    Ok(())
}

pub(crate) fn write_renewals(renewals: &[Renewal]) -> Result<()> {
    let written = renewals.iter().try_for_each(|renewal| renewal.write().map(drop));
    written.map_err(|error| refusal_error(format!("failed to write the certificates: {error}")))
}

/// The first Ctrl-C stops the run between two changes. A second one, SIGTERM or SIGHUP stops it
/// immediately.
fn forward_signals(commands: Sender<RunCommand>) -> Result<()> {
    let mut signals =
        Signals::new([SIGINT, SIGTERM, SIGHUP]).wrap_err("failed to handle signals")?;
    let signaled = AtomicBool::new(false);
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            let repeated = signaled.swap(true, Ordering::SeqCst);
            let at_once = repeated || signal != SIGINT;
            if commands.send(RunCommand::Stop { at_once }).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
