//! Parses the command line and dispatches to the subcommands in `commands`.

mod args;
mod commands;
mod error;
mod failure;
mod help;
mod hint;
mod keys;
mod logging;
mod machines;
mod output;
mod parse;
mod plain_run;
mod stream;
#[cfg(test)]
mod tests;

use std::io::{self, Write as _};

use clap::{CommandFactory, Parser, Subcommand};
use color_eyre::eyre::Result;

use self::{
    args::{GlobalArgs, Target},
    commands::{
        backup, certs, check, completions, connect, course, enable_tls, explain, export, import,
        man, members, plan, practice, replay, report, reset, restore, shell, status, up,
    },
};
pub use self::{
    error::{exit_code_for, message_for},
    parse::parse,
};
use crate::{
    app::{Exit, cluster_file, course::ChosenCourse},
    logic::{script::quote, steps::Request},
    runtime::practice::{Options, default_dir},
    ui::interactive::wizard::{self, Start},
};

/// Turns bare machines into a highly available, TLS-secured etcd cluster, and shows every step.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, propagate_version = true, max_term_width = 100)]
#[command(override_usage = help::USAGE, after_help = help::EXAMPLES)]
pub struct Cli {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(subcommand)]
    command: Option<Command>,
    /// The cluster to open, in `quorate CLUSTER`.
    #[arg(skip)]
    cluster: Option<String>,
}

const NO_TERMINAL_MESSAGE: &str = "\
Without a command, quorate starts the wizard, but the wizard needs a terminal. Here, use a command
such as `quorate up FILE`.";

#[derive(Debug, Subcommand)]
enum Command {
    /// Set up the cluster, or change and repair it to match its file
    Up(up::UpArgs),
    /// Show what `up` would do, and the cluster you will get
    Plan(plan::PlanArgs),
    /// Write the file of a running cluster; changes no machine
    Import(import::ImportArgs),
    /// Move an imported cluster to TLS; all members stop
    EnableTls(enable_tls::EnableTlsArgs),
    /// Check every step on every machine; changes nothing
    Check(check::CheckArgs),
    /// Show whether clients can write, and how many members can fail
    Status(status::StatusArgs),
    /// Check every member, and print the member table
    Members(Target),
    /// Restart all members, one at a time
    ///
    /// With three or more members, writes continue.
    Restart(Target),
    /// Bring a member back on a new machine
    Replace(up::ReplaceArgs),
    /// Continue with the newest data after most disks are lost
    Recover(up::RecoverArgs),
    /// Save a verified snapshot on this computer, or list the backups
    Backup(backup::BackupArgs),
    /// Replace the data of all members with a snapshot
    Restore(restore::RestoreArgs),
    /// Free unused space in the database, one member at a time
    Defrag(up::DefragArgs),
    /// Stop etcd, delete its TLS keys, and move its data aside
    Reset(reset::ResetArgs),
    /// Open a shell on a node
    ///
    /// `--plain` first prints what is left to do there.
    Shell(shell::ShellArgs),
    /// Create practice machines on this computer, and a cluster on them
    Practice(practice::PracticeArgs),
    /// Write a course of your own, or test one
    #[command(subcommand)]
    Course(course::CourseCommand),
    /// Create or check certificates
    #[command(subcommand)]
    Certs(certs::CertsCommand),
    /// Give an application its certificate and settings, and test them
    ///
    /// Run it again to renew the certificate in its last 30 days, or after the members have changed.
    Connect(connect::ConnectArgs),
    /// The same as `connect kubernetes --offline`
    Kubernetes(connect::KubernetesArgs),
    /// Save a run as a web page, picture, video or transcript
    Export(export::ExportArgs),
    /// Replay a run; connects to no machine
    Replay(replay::ReplayArgs),
    /// Replay a recorded example; needs no machines, network or root
    Demo(replay::PlaybackArgs),
    /// Write a report about a lab or a run, or verify reports
    Report(report::ReportArgs),
    /// Explain a problem that quorate found
    Explain(explain::ExplainArgs),
    /// Print completions for a shell
    Completions(completions::CompletionsArgs),
    /// Print the manual page
    Man,
}

/// Runs the parsed command and returns its exit code.
///
/// # Errors
/// If the command fails. The message is written for the user.
pub fn run(cli: Cli) -> Result<Exit> {
    let is_json = cli.global.json;
    let result = logging::init().and_then(|()| dispatch(cli)).map_err(error::with_hint);
    crate::ui::plain::ask::abandon();
    if is_json && let Err(report) = &result {
        failure::print_error(report);
    }
    result.map_err(error::with_findings)
}

fn dispatch(Cli { global, command, cluster }: Cli) -> Result<Exit> {
    let Some(command) = command else { return run_without_command(&global, cluster.as_deref()) };
    match command {
        Command::Up(args) => up::up(&global, &args, Request::default()),
        Command::Import(args) => import::import(&global, &args),
        Command::EnableTls(args) => enable_tls::enable_tls(&global, &args),
        Command::Check(args) => check::check(&global, &args),
        Command::Status(args) => status::status(&global, &args),
        Command::Members(target) => members::members(&global, &target),
        Command::Restart(target) => up::restart(&global, target),
        Command::Replace(args) => up::replace(&global, args),
        Command::Recover(args) => up::recover(&global, args),
        Command::Backup(args) => backup::backup(&global, &args),
        Command::Restore(args) => restore::restore(&global, &args),
        Command::Defrag(args) => up::defrag(&global, args),
        Command::Reset(args) => reset::reset(&global, &args),
        Command::Plan(args) => plan::plan(&global, &args),
        Command::Practice(args) => practice::practice(&global, &args),
        Command::Course(command) => course::course(&global, &command),
        Command::Certs(args) => certs::certs(&global, &args),
        Command::Connect(args) => connect::connect(&global, args),
        Command::Kubernetes(args) => connect::kubernetes(&global, args),
        Command::Shell(args) => shell::shell(&global, &args),
        Command::Replay(args) => ignore_broken_pipe(replay::replay(&global, &args)),
        Command::Demo(pace) => ignore_broken_pipe(replay::demo(&global, &pace)),
        Command::Export(args) => export::export(&global, &args),
        Command::Report(args) => report::report(&global, &args),
        Command::Explain(args) => explain::explain(&args),
        Command::Completions(args) => completions::completions(Cli::command(), &args),
        Command::Man => man::man(Cli::command()),
    }
}

/// Ends a replay when its reader leaves. Other commands print through [`stream`], and finish.
fn ignore_broken_pipe(result: Result<Exit>) -> Result<Exit> {
    let is_broken_pipe = |error: &(dyn std::error::Error + 'static)| {
        let error = error.downcast_ref::<io::Error>();
        error.is_some_and(|error| error.kind() == io::ErrorKind::BrokenPipe)
    };
    result.or_else(
        |error| if error.chain().any(is_broken_pipe) { Ok(Exit::Success) } else { Err(error) },
    )
}

/// Opens the wizard or a cluster, or prints what works instead if the TUI is unavailable.
fn run_without_command(global: &GlobalArgs, cluster: Option<&str>) -> Result<Exit> {
    if global.wants_tui() {
        let start = match cluster {
            Some(cluster) => Start::Cluster(cluster_file::find(Some(cluster))?.file),
            None => Start::Welcome,
        };
        let dir = cluster_file::practice_dir_override().unwrap_or_else(|| default_dir(false));
        let chosen = global.chosen_course()?;
        let course = chosen.as_ref().and_then(ChosenCourse::for_new_machines);
        let options = Options { dir, course, ..Options::default() };
        return Ok(wizard::open(&options, chosen.as_ref(), &start)?);
    }

    if let Some(cluster) = cluster {
        return Err(error::usage_error(format!(
            "a cluster opens only on the screen; to print its health: quorate status {}",
            quote(cluster)
        )));
    }
    if global.json {
        return Err(error::usage_error(NO_TERMINAL_MESSAGE));
    }
    let help = help::with_groups(Cli::command()).render_help();
    writeln!(stream::stderr(), "{NO_TERMINAL_MESSAGE}\n\n{help}")?;
    Ok(Exit::Usage)
}
