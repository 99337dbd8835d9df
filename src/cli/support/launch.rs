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
    find::{Found, find},
    lock_file,
    machines::over_ssh,
};
use crate::{
    cli::{
        args::{How, Target},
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

/// Finds the cluster, and says what is to be known about it.
pub(crate) fn opened(how: &How, target: &Target) -> Result<Found> {
    let found = find(target)?;
    if !how.quiet && !how.json {
        for line in found.note.iter().chain(&found.warnings) {
            writeln!(io::stderr(), "quorate: {line}")?;
        }
    }
    Ok(found)
}

pub(crate) fn vault(found: &Found) -> Result<Arc<Vault>> {
    let vault = Vault::open(&found.cluster, &found.etcd);
    vault.map(Arc::new).map_err(|error| {
        let what = if matches!(error, VaultError::Archive(_)) { "release" } else { "certificates" };
        wrong(format!("failed to read the {what}: {error}"))
    })
}

pub(crate) fn planned(found: &Found, intent: Intent) -> Result<RunConfig> {
    let vault = vault(found)?;
    let mut config = RunConfig {
        cluster: Arc::clone(&found.cluster),
        vault,
        intent,
        practice: found.practice,
        go: false,
        stays: false,
        request: Arc::default(),
        lock: lock_file::open(found)?,
        reviewed: None,
        nonce: String::new(),
        soon_days: SOON,
        at_unix: 0,
        at: String::new(),
    };
    begins(&mut config, jiff::Timestamp::now());
    Ok(config)
}

/// The run begins at that moment: its times, and a value that nobody has written before.
pub(crate) fn begins(config: &mut RunConfig, now: jiff::Timestamp) {
    config.at = now.strftime("%Y-%m-%dT%H:%M:%SZ").to_string();
    config.at_unix = now.as_second();
    config.nonce = format!("{:x}", now.as_nanosecond());
}

/// Runs it and shows it: on a screen, or in lines.
pub(crate) fn run_plain(
    how: &How,
    found: &Found,
    config: RunConfig,
    accept_new: bool,
) -> Result<Exit> {
    let mut reporter = Reporter::new(io::stdout(), how.manner());
    let ended = run_engine(how, found, config, accept_new, &mut reporter)?;
    reporter.end(ended)?;
    Ok(ended.into())
}

/// Runs it: events to the log and the reporter, signals and answers to the engine.
pub(crate) fn run_engine<W: Write>(
    how: &How,
    found: &Found,
    config: RunConfig,
    accept_new: bool,
    reporter: &mut Reporter<W>,
) -> Result<Ended> {
    let mut log = begin_log(found, &config)?;
    let prompter: Arc<dyn Prompter> =
        if how.json { Arc::new(Nobody) } else { Arc::new(ask::OnTerminal) };
    let replaced = config.request.replace.clone();
    let connect = over_ssh(found, prompter, accept_new).with_replaced(replaced);
    let must_ask = config.changes() && !config.go;
    let run = engine::start(config, Arc::new(connect)).wrap_err("failed to start")?;
    obey_signals(run.orders.clone())?;
    let mut ended = Ended::Incomplete;
    // What goes wrong here stops the run between two changes; only then is it reported.
    let mut wrong: Result<()> = Ok(());
    for event in &run.events {
        let mut heard = log
            .write(&event)
            .wrap_err_with(|| format!("failed to write {}", log.path().display()))
            .and(reporter.tell(&event).wrap_err("failed to write to standard output"));
        match &event.event {
            RunEvent::Ready if must_ask => heard = heard.and(ask_to_go(how, found, &run.orders)),
            RunEvent::RunEnded { ended: how } => {
                ended = *how;
                break;
            }
            _ => {}
        }
        if heard.is_err() && wrong.is_ok() {
            // A run that has ended meanwhile hears nothing any more.
            let _ = run.orders.send(Order::Stop { at_once: false });
            wrong = heard;
        }
    }
    run.join();
    ask::show_typing_again();
    wrong.map(|()| ended)
}

/// Notes the cluster, takes it for this run alone, and begins its log.
pub(crate) fn begin_log(found: &Found, config: &RunConfig) -> Result<RunLog> {
    let name = &found.cluster.name;
    let place = || state_dir().map(|dir| dir.display().to_string()).unwrap_or_default();
    known::remember(name, &found.file).wrap_err_with(|| {
        format!(
            "failed to save the cluster in {}; use {VARIABLE} to choose another folder",
            place()
        )
    })?;
    // Looking may be done by many at once.
    let alone = config.changes().then(|| lock::alone(name)).transpose();
    let alone = alone.map_err(|error| refused(error.to_string()))?;
    RunLog::begin(name, &config.at, alone).wrap_err("failed to create the log")
}

/// Asks whether the machines may be changed now, beside the run: Ctrl-C is heard meanwhile.
fn ask_to_go(how: &How, found: &Found, orders: &Sender<Order>) -> Result<()> {
    if how.json || !io::stdin().is_terminal() {
        return Err(refused(format!(
            "nothing was changed: there is no terminal to ask whether to start; review `quorate \
             plan {}`, then use --yes",
            found.cluster.name
        )));
    }
    let text = format!(
        "Nothing has been changed yet. To see every command: quorate plan {}\nType go to start: ",
        found.cluster.name
    );
    let orders = orders.clone();
    thread::Builder::new().name("go".to_owned()).spawn(move || {
        let go = ask::line(&text).is_some_and(|answer| answer.trim() == "go");
        let order = if go { Order::Go } else { Order::Stop { at_once: false } };
        // As above.
        let _ = orders.send(order);
    })?;
    Ok(())
}

/// Ctrl-C stops between two changes, a second one at once; so do the other ways to be ended.
fn obey_signals(orders: Sender<Order>) -> Result<()> {
    let mut signals =
        Signals::new([SIGINT, SIGTERM, SIGHUP]).wrap_err("failed to handle signals")?;
    let asked = AtomicBool::new(false);
    thread::Builder::new().name("signals".to_owned()).spawn(move || {
        for signal in signals.forever() {
            let again = asked.swap(true, Ordering::SeqCst);
            let at_once = again || signal != SIGINT;
            if orders.send(Order::Stop { at_once }).is_err() {
                return;
            }
        }
    })?;
    Ok(())
}
