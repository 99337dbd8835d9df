//! Carries out a run without the screen: connects it to the log, signals, standard output and the
//! user's answers.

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
    args::{GlobalArgs, Target},
    output::{print_note, terminal_table},
};
use crate::{
    app::{
        self, Exit,
        certificates::renewal::Renewal,
        cluster_file::LoadedCluster,
        confirmation::{Confirmation, ConfirmationError},
        connector::ssh_connector,
        launch::{
            claim_cluster, create_log, needed_certificates, open_renewed_vault, write_renewals,
        },
    },
    event::{Ended, RunEvent},
    logic::{run_view::operation::TLS_COST, steps::OperationKind},
    pki::gitignore,
    runtime::engine::{self, RunCommand, RunConfig, connector::ssh::SshConnector},
    ui::plain::{Reporter, ask},
};

/// Loads the cluster, assigns `--course` to it, and prints its warnings to stderr.
pub(crate) fn load_cluster(global: &GlobalArgs, target: &Target) -> Result<LoadedCluster> {
    let mut loaded = target.find()?;
    if let Some(chosen) = global.chosen_course()? {
        chosen.assign_to(&loaded)?;
        let note = chosen.names_note(&loaded);
        loaded.warnings.extend(note.map(str::to_owned));
    }
    if !global.quiet && !global.json {
        for line in loaded.note.iter().chain(&loaded.warnings) {
            writeln!(io::stderr(), "quorate: {line}")?;
        }
    }
    Ok(loaded)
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
    ssh_connector(loaded, global.prompter(), accept_new)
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
    let mut renewals = Vec::from_iter(needed_certificates(loaded, &config)?);
    if !renewals.is_empty() {
        config.vault = open_renewed_vault(loaded, &renewals)?;
    }
    let operation = config.request.operation.kind();
    let must_ask = config.is_mutating() && !config.approved;
    // A new CA is written only once the nodes have shown that they need one, and before any has it.
    let enables_tls = operation == OperationKind::EnableTls;
    config.approved &= !enables_tls || renewals.is_empty();
    if config.approved {
        write_renewals(&renewals)?;
    }
    let is_waiting = config.is_mutating() && !config.approved;
    // A move to TLS that only has to be settled was confirmed when it began.
    let mut asked = match operation {
        OperationKind::Restore => Some(Confirmation::Restore),
        OperationKind::EnableTls => None,
        _ => Some(Confirmation::Plan),
    };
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
            RunEvent::Found { finding }
                if finding.id == "clients-need-new-ca" && asked == Some(Confirmation::Plan) =>
            {
                asked = Some(Confirmation::NewCa);
            }
            RunEvent::Found { finding } if finding.id == TLS_COST => {
                asked = Some(Confirmation::EnableTls);
                // The clients can be prepared with these files, even if the user stops here.
                result =
                    result.and(write_first_certificates(global, &std::mem::take(&mut renewals)));
            }
            RunEvent::Ready if is_waiting && result.is_ok() && first_error.is_ok() => {
                let renewals = std::mem::take(&mut renewals);
                match asked.filter(|_| must_ask) {
                    Some(asked) => {
                        result = confirm_start(global, loaded, asked, renewals, &run.commands);
                    }
                    // The send fails if the run has already ended.
                    None => drop(run.commands.send(RunCommand::Go)),
                }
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

fn write_first_certificates(global: &GlobalArgs, renewals: &[Renewal]) -> Result<()> {
    for renewal in renewals {
        let written = renewal.write().wrap_err("failed to write the certificates")?.written;
        let paths: Vec<_> = written.iter().map(|path| path.display().to_string()).collect();
        let (paths, advice) = (paths.join("\n"), gitignore::ADVICE);
        print_note(global, &format!("Created a CA and its certificates:\n{paths}\n{advice}"))?;
    }
    Ok(())
}

/// Asks for confirmation on a separate thread, so that Ctrl-C still stops the run. The `renewals`
/// are written once the user agrees.
fn confirm_start(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    asked: Confirmation,
    renewals: Vec<Renewal>,
    commands: &Sender<RunCommand>,
) -> Result<()> {
    let (name, commands) = (loaded.cluster.name.clone(), commands.clone());
    if global.json || !io::stdin().is_terminal() {
        return Err(app::Error::from(ConfirmationError::NoTerminal { asked, name }).into());
    }
    thread::Builder::new().name("go".to_owned()).spawn(move || {
        let mut go = asked.require(&name, None, ask::line).is_ok();
        if go && let Err(error) = write_renewals(&renewals) {
            let _ = writeln!(io::stderr(), "quorate: {error}");
            go = false;
        }
        let command = if go { RunCommand::Go } else { RunCommand::Stop { at_once: false } };
        // The send fails if the run has already ended.
        let _ = commands.send(command);
    })?;
    Ok(())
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
