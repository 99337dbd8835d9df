//! Runs: up, check, members and reset, told as lines.

use std::{
    io::{self, IsTerminal, Write},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::Sender,
    },
    thread,
};

use color_eyre::eyre::{Result, WrapErr, bail};
use signal_hook::{
    consts::{SIGHUP, SIGINT, SIGTERM},
    iterator::Signals,
};

use super::practice::{over_ssh, switched_on};
use crate::{
    cli::{
        Check, How, Reset, Target, Up, interactive, refused,
        support::{
            artifacts,
            find::{Found, find},
            lock_file,
        },
        wrong,
    },
    engine::{self, Order, RunConfig, Vault, VaultError, config::Reviewed},
    event::{Ended, Intent, RunEvent, table::member_table},
    exit::Exit,
    history::{
        known, lock,
        place::{VARIABLE, state_dir},
        run_log::RunLog,
    },
    pki::inspect::SOON,
    plain::{
        Manner, Reporter, Verbosity, ask,
        lines::{Paint, told},
        summary,
    },
    ssh::prompt::{Nobody, Prompter},
    steps::Request,
    tui,
};

/// With what another command asks for.
pub(crate) fn up(how: &How, args: &Up, more: Request) -> Result<Exit> {
    let mut found = opened(how, &args.target)?;
    if more.gone.is_empty() {
        switched_on(how, &found)?;
    }
    let members = &mut Arc::make_mut(&mut found.cluster).members;
    members.retain(|member| !more.gone.iter().any(|gone| gone == member.name.as_str()));
    if members.is_empty() {
        return Err(wrong(
            "--gone names every member; leave out at least one that has its data".to_owned(),
        ));
    }
    for node in args.move_aside.iter().chain(&more.replace) {
        found.member(node)?;
    }
    let mut config = planned(&found, Intent::Up)?;
    config.reviewed = args.plan.as_ref().map(|number| {
        let text = artifacts::reviewed(&found, number);
        let file = found.file.with_file_name(artifacts::file_name(number));
        Arc::new(Reviewed { number: number.clone(), text, file })
    });
    config.go = how.yes;
    let (move_aside, remove) = (args.move_aside.iter().cloned().collect(), args.remove.clone());
    config.request = Arc::new(Request {
        move_aside,
        remove,
        adopt: args.adopt,
        accept_older_file: args.accept_older_file,
        ..more
    });
    follow(how, &found, config, args.accept_new_host_keys)
}

pub(crate) fn check(how: &How, args: &Check) -> Result<Exit> {
    let found = opened(how, &args.target)?;
    let mut config = planned(&found, Intent::Check)?;
    config.soon_days = i32::try_from(args.warn_days).unwrap_or(i32::MAX);
    follow(how, &found, config, args.accept_new_host_keys)
}

pub(crate) fn members(how: &How, target: &Target) -> Result<Exit> {
    let found = opened(how, target)?;
    let config = planned(&found, Intent::Members)?;
    let manner = Manner { verbosity: Verbosity::Quiet, ..how.manner() };
    let mut reporter = Reporter::new(io::sink(), manner);
    let ended = engine(how, &found, config, false, &mut reporter)?;
    let asked = reporter.state().nodes.iter().find_map(|node| node.member.as_ref());
    let mut out = io::stdout();
    match asked {
        Some(seen) if how.json => {
            serde_json::to_writer_pretty(&mut out, &seen.knows)?;
            writeln!(out)?;
        }
        Some(seen) => {
            let table = member_table(&seen.knows, seen.version.knows_learners());
            writeln!(out, "{table}")?;
        }
        None => {}
    }
    if ended != Ended::Well {
        let findings = reporter.state().findings.iter();
        let told: Vec<_> = findings.flat_map(|finding| told(finding, Paint(false))).collect();
        bail!("{}\n{}", summary::checked(reporter.state(), ended), told.join("\n"));
    }
    Ok(Exit::Success)
}

pub(crate) fn reset(how: &How, args: &Reset) -> Result<Exit> {
    let found = opened(how, &args.target)?;
    let name = &found.cluster.name;
    let typed = match &args.confirm {
        Some(confirm) => confirm.to_string(),
        None => ask::line(&format!(
            "This stops etcd on all {} nodes of {name}, and moves its data and files aside.\n\
             To confirm, type the cluster's name: ",
            found.cluster.members.len()
        ))
        .ok_or_else(|| {
            refused(format!("no terminal to ask for confirmation; use --confirm {name}"))
        })?,
    };
    if typed.trim() != name.as_str() {
        return Err(refused(format!("{typed:?} is not {name}; nothing was changed")));
    }
    let mut config = planned(&found, Intent::Reset)?;
    config.go = true;
    config.request = Arc::new(Request { packages: args.packages, ..Request::default() });
    follow(how, &found, config, false)
}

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
fn follow(how: &How, found: &Found, config: RunConfig, accept_new: bool) -> Result<Exit> {
    if config.intent == Intent::Up && interactive::wanted(how) {
        let mut terminal = tui::Session::default();
        return match interactive::follow(&mut terminal, found, &config, accept_new, None)? {
            interactive::After::Exit(exit) => Ok(exit),
            // Nothing is behind this screen.
            interactive::After::Back { .. } => Ok(Exit::Stopped),
        };
    }
    let mut reporter = Reporter::new(io::stdout(), how.manner());
    let ended = engine(how, found, config, accept_new, &mut reporter)?;
    reporter.end(ended)?;
    Ok(ended.into())
}

/// Runs it: events to the log and the reporter, signals and answers to the engine.
fn engine<W: Write>(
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
