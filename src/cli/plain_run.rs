//! Shows a run without the screen: connects it to signals, standard output and the user's answer.

use std::{
    io::{self, IsTerminal, Write},
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::Sender,
    },
    thread,
};

use color_eyre::eyre::{Result, WrapErr};
use itertools::Itertools;
use signal_hook::{
    consts::{SIGHUP, SIGINT, SIGTERM},
    iterator::Signals,
};

use super::{
    args::{GlobalArgs, Target},
    failure,
    output::{print_note, terminal_table, terminal_width},
    stream,
};
use crate::{
    app::{
        self, Exit,
        cluster_file::LoadedCluster,
        confirmation::{Confirmation, ConfirmationError},
        connector::ssh_connector,
        edits::PendingEdits,
        replacement::new_machine,
        run::{Claim, Run},
        status::for_run::RunStatus,
    },
    cluster::ClusterName,
    logic::{
        record::{Event, RunOutcome},
        run_view::RunView,
        steps::OperationKind,
    },
    pki::gitignore,
    runtime::engine::{RunCommand, RunConfig, connector::ssh::SshConnector},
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
            writeln!(stream::stderr(), "quorate: {line}")?;
        }
    }
    Ok(loaded)
}

/// Executes a run, and prints it as plain text or JSON.
pub(crate) fn run_plain(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    config: RunConfig,
    connector: SshConnector,
) -> Result<Exit> {
    let mut reporter =
        Reporter::new(stream::stdout(), global.output_options()).with_width(terminal_width());
    let connector = connector.with_replaced(new_machine(loaded, &config.request.operation));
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

/// Executes a run. Passes its records to the reporter, and signals and the user's answer to the run.
pub(crate) fn run_engine<W: Write>(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    mut config: RunConfig,
    connector: Arc<SshConnector>,
    reporter: &mut Reporter<W>,
) -> Result<RunOutcome> {
    let edits = PendingEdits::new(&loaded.file);
    let loaded = &mut loaded.clone();
    edits.adapt_to_kept_cluster(loaded, &mut config)?;
    edits.add_certificates(loaded, &mut config)?;

    if config.status.is_none() {
        config.status = Some(RunStatus::new(loaded, &connector));
    }
    let claim = Claim::new(loaded, &config, None)?;
    let (run, records) = Run::start(config, connector, edits, claim)?;
    forward_signals(run.commands())?;

    // On an error, stop the run between two changes, and report the error once it has ended.
    let mut first_error: Result<()> = Ok(());
    let mut last_record = None;
    for record in records {
        // In JSON, this record also has the reason for a failure, which is not known yet.
        if reporter.prints_json() && matches!(record.event, Event::RunEnded { .. }) {
            reporter.skip(&record);
            last_record = Some(record);
            continue;
        }

        let printed = reporter.report(&record).wrap_err("failed to write to standard output");
        if first_error.is_err() {
            continue;
        }
        first_error = printed;
        if first_error.is_ok() && run.waits_after(&record) {
            first_error = answer_plan(global, &loaded.cluster.name, &run, reporter.state());
        }
        if first_error.is_err() {
            run.send(RunCommand::Stop { at_once: false });
        }
    }

    let result = finish(run, first_error);
    match last_record {
        Some(record) => failure::end_run(&record, reporter.state(), result),
        None => result,
    }
}

/// Waits for the run to end. `first_error` is what has made the front end stop it.
fn finish(run: Run, first_error: Result<()>) -> Result<RunOutcome> {
    let finished = run.finish();
    ask::abandon();
    let finished = finished?;
    if let Some(warning) = &finished.log_warning {
        // Standard error may be a file on the same full disk.
        let _ = writeln!(stream::stderr(), "! {warning}");
    }
    first_error?;
    match finished.write_failure {
        Some(error) => Err(error.into()),
        None => Ok(finished.ended),
    }
}

/// Starts the plan in `view`, after the confirmation that it needs.
fn answer_plan(global: &GlobalArgs, name: &ClusterName, run: &Run, view: &RunView) -> Result<()> {
    // The clients can be prepared with the first certificates, even if the user stops here.
    if view.tls_cost().is_some() && run.creates_first_ca() {
        let Some(written) = run.write_pending_files() else { return Ok(()) };
        print_created_files(global, &written)?;
    }

    let Some(asked) = run.confirmation(view) else {
        run.send(RunCommand::Go);
        return Ok(());
    };

    let name = name.clone();
    if global.json || !io::stdin().is_terminal() {
        let operation = Some(view.operation_kind());
        let error = ConfirmationError::NoTerminal { asked, name, operation };
        return Err(app::Error::from(error).into());
    }

    // `plan` shows only what `up` would do.
    let hint = if view.operation_kind() == OperationKind::Apply {
        format!("To see every command: quorate plan {} --live -v\n", view.cluster_argument())
    } else {
        String::new()
    };
    confirm_in_background(asked, name, hint, run.commands())
}

fn print_created_files(global: &GlobalArgs, written: &[PathBuf]) -> io::Result<()> {
    if written.is_empty() {
        return Ok(());
    }
    let paths = written.iter().map(|path| path.display()).join("\n");
    let advice = gitignore::ADVICE;
    print_note(global, &format!("Created a CA and its certificates:\n{paths}\n{advice}"))
}

/// Asks on a separate thread, so that Ctrl-C still stops the run. `hint` precedes the question.
fn confirm_in_background(
    asked: Confirmation,
    name: ClusterName,
    hint: String,
    commands: Sender<RunCommand>,
) -> Result<()> {
    thread::Builder::new().name("go".to_owned()).spawn(move || {
        let command = match ask::confirm(&(hint + &asked.prompt(&name)), asked.word(&name)) {
            Some(true) => RunCommand::Go,
            Some(false) | None => RunCommand::Stop { at_once: false },
        };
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
