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
    machines::over_ssh,
};
use crate::{
    cli::{
        args::{GlobalArgs, Target},
        error::{refused, wrong},
    },
    engine::{self, Order, RunConfig, Vault, VaultError},
    event::{Ended, Intent, RunEvent},
    exit::Exit,
    history::{
        known, lock,
        place::{VARIABLE, state_dir},
        run_log::RunLog,
    },
    pki::inspect::SOON,
    plain::{Reporter, ask},
    ssh::prompt::{Nobody, Prompter},
};

/// Loads the cluster, and prints its warnings to stderr.
pub(crate) fn opened(global: &GlobalArgs, target: &Target) -> Result<LoadedCluster> {
    let loaded = find(target)?;
    if !global.quiet && !global.json {
        for line in loaded.note.iter().chain(&loaded.warnings) {
            writeln!(io::stderr(), "quorate: {line}")?;
        }
    }
    Ok(loaded)
}

pub(crate) fn vault(loaded: &LoadedCluster) -> Result<Arc<Vault>> {
    let vault = Vault::open(&loaded.cluster, &loaded.etcd);
    vault.map(Arc::new).map_err(|error| {
        let subject =
            if matches!(error, VaultError::Archive(_)) { "release" } else { "certificates" };
        wrong(format!("failed to read the {subject}: {error}"))
    })
}

pub(crate) fn planned(loaded: &LoadedCluster, intent: Intent) -> Result<RunConfig> {
    let vault = vault(loaded)?;
    let mut config = RunConfig {
        cluster: Arc::clone(&loaded.cluster),
        vault,
        intent,
        practice: loaded.practice,
        go: false,
        stays: false,
        request: Arc::default(),
        lock: lock_file::open(loaded)?,
        reviewed: None,
        nonce: String::new(),
        soon_days: SOON,
        at_unix: 0,
        at: String::new(),
    };
    begins(&mut config, jiff::Timestamp::now());
    Ok(config)
}

/// Sets the run's start time, and derives a unique nonce from it.
pub(crate) fn begins(config: &mut RunConfig, now: jiff::Timestamp) {
    config.at = now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    config.at_unix = now.as_second();
    config.nonce = format!("{:x}", now.as_nanosecond());
}

/// Executes a run, and prints it as plain text or JSON.
pub(crate) fn run_plain(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    accept_new: bool,
) -> Result<Exit> {
    let mut reporter = Reporter::new(io::stdout(), global.manner());
    let ended = run_engine(global, loaded, config, accept_new, &mut reporter)?;
    reporter.end(ended)?;
    Ok(ended.into())
}

/// Executes a run. Forwards events to the log and the reporter, and signals and user input to the
/// engine.
pub(crate) fn run_engine<W: Write>(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    accept_new: bool,
    reporter: &mut Reporter<W>,
) -> Result<Ended> {
    let mut log = begin_log(loaded, &config)?;
    let prompter: Arc<dyn Prompter> =
        if global.json { Arc::new(Nobody) } else { Arc::new(ask::OnTerminal) };
    let replaced = config.request.replace.clone();
    let connector = over_ssh(loaded, prompter, accept_new).with_replaced(replaced);
    let must_ask = config.changes() && !config.go;
    let run = engine::start(config, Arc::new(connector)).wrap_err("failed to start")?;
    obey_signals(run.orders.clone())?;
    let mut ended = Ended::Incomplete;
    // On an error, stop the run between two changes, and report the error once it has ended.
    let mut first_error: Result<()> = Ok(());
    for event in &run.events {
        let mut result = log
            .write(&event)
            .wrap_err_with(|| format!("failed to write {}", log.path().display()))
            .and(reporter.tell(&event).wrap_err("failed to write to standard output"));
        match &event.event {
            RunEvent::Ready if must_ask => {
                result = result.and(ask_to_go(global, loaded, &run.orders))
            }
            RunEvent::RunEnded { ended: outcome } => {
                ended = *outcome;
                break;
            }
            _ => {}
        }
        if result.is_err() && first_error.is_ok() {
            // The send fails if the run has already ended.
            let _ = run.orders.send(Order::Stop { at_once: false });
            first_error = result;
        }
    }
    run.join();
    ask::show_typing_again();
    first_error.map(|()| ended)
}

/// Records the cluster as known, locks it if the run makes changes, and creates the run log.
pub(crate) fn begin_log(loaded: &LoadedCluster, config: &RunConfig) -> Result<RunLog> {
    let name = &loaded.cluster.name;
    let state_path = || state_dir().map(|dir| dir.display().to_string()).unwrap_or_default();
    known::remember(name, &loaded.file).wrap_err_with(|| {
        format!(
            "failed to save the cluster in {}; use {VARIABLE} to choose another folder",
            state_path()
        )
    })?;
    // Read-only runs need no lock.
    let run_lock = config.changes().then(|| lock::alone(name)).transpose();
    let run_lock = run_lock.map_err(|error| refused(error.to_string()))?;
    RunLog::begin(name, &config.at, run_lock).wrap_err("failed to create the log")
}

/// Asks for confirmation on a separate thread, so that Ctrl-C still stops the run.
fn ask_to_go(global: &GlobalArgs, loaded: &LoadedCluster, commands: &Sender<Order>) -> Result<()> {
    if global.json || !io::stdin().is_terminal() {
        return Err(refused(format!(
            "nothing was changed: there is no terminal to ask whether to start; review `quorate \
             plan {}`, then use --yes",
            loaded.cluster.name
        )));
    }
    let text = format!(
        "Nothing has been changed yet. To see every command: quorate plan {}\nType go to start: ",
        loaded.cluster.name
    );
    let commands = commands.clone();
    thread::Builder::new().name("go".to_owned()).spawn(move || {
        let go = ask::line(&text).is_some_and(|answer| answer.trim() == "go");
        let command = if go { Order::Go } else { Order::Stop { at_once: false } };
        // The send fails if the run has already ended.
        let _ = commands.send(command);
    })?;
    Ok(())
}

/// The first Ctrl-C stops the run between two changes. A second one, SIGTERM or SIGHUP stops it
/// immediately.
fn obey_signals(commands: Sender<Order>) -> Result<()> {
    let mut signals =
        Signals::new([SIGINT, SIGTERM, SIGHUP]).wrap_err("failed to handle signals")?;
    let signaled = AtomicBool::new(false);
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            let repeated = signaled.swap(true, Ordering::SeqCst);
            let at_once = repeated || signal != SIGINT;
            if commands.send(Order::Stop { at_once }).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
