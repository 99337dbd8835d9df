//! The command line and its help texts.

mod args;
mod commands;
mod error;
mod interactive;
mod logging;
mod support;

use std::io::{self, Write as _};

use clap::{CommandFactory, Parser, Subcommand};
use color_eyre::eyre::Result;

pub use self::error::exit_of;
use self::{
    args::{How, Target},
    commands::{
        certs, check, completions, explain, export, kubernetes, man, members, plan, practice,
        replay, reset, shell, status, up,
    },
};
use crate::{exit::Exit, practice::Options, steps::Request};

/// Turns bare machines into a highly available, TLS-secured etcd cluster, and shows every step.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, propagate_version = true, max_term_width = 100)]
#[command(after_help = EXAMPLES)]
pub struct Cli {
    #[command(flatten)]
    how: How,
    #[command(subcommand)]
    what: Option<What>,
}

const EXAMPLES: &str = "\
Examples:
  quorate                       start the wizard, which guides you all the way
  quorate practice              create five practice machines here, and a cluster on them
  quorate plan icc-etcd/        show what `up` would do, without connecting to any machine
  quorate up icc-etcd/          set up the cluster
  quorate check icc-etcd        check the cluster; changes nothing

Exit codes:
  0    done
  1    not finished, or the cluster has a problem
  2    mistake in the command line or the cluster file
  3    stopped before the first change
  4    the cluster is up, but needs attention
  130  stopped by you";

const NO_WORD: &str = "\
Without a command, quorate starts the wizard, but the wizard needs a terminal. Here, use a command
such as `quorate up FILE`.";

#[derive(Debug, Subcommand)]
enum What {
    /// Set up the cluster; run it again to continue
    Up(up::Up),
    /// Show what `up` would do, and the cluster you will get
    Plan(plan::Plan),
    /// Check every step on every machine; changes nothing
    Check(check::Check),
    /// Show whether clients can write, and how many members can still fail; needs no login
    Status(Target),
    /// Check every member, and print the member table
    Members(Target),
    /// Restart all members, one at a time; with three or more, writes continue
    Restart(Target),
    /// Bring a member back on a new machine
    Replace(up::Replace),
    /// Continue with the newest data that is left, after most members have lost theirs
    Recover(up::Recover),
    /// Undo what `up` did; data is moved aside, not deleted
    Reset(reset::Reset),
    /// Open a shell on a node; `--plain` first prints what is left to do there
    Shell(shell::ShellArgs),
    /// Create practice machines on this computer, and a cluster on them
    Practice(practice::Practice),
    /// Create or check certificates
    #[command(subcommand)]
    Certs(certs::Certs),
    /// Write what Kubernetes needs to use the cluster: certificates and settings
    Kubernetes(kubernetes::Kubernetes),
    /// Save a run as a recording, web page, picture or transcript
    Export(export::Export),
    /// Replay a run; connects to no machine
    Replay(replay::Replay),
    /// Replay a recorded example; needs no machines, network or root
    Demo(replay::Pace),
    /// Write a report about a run, to hand in or to attach to a ticket
    Report(export::Report),
    /// Explain a problem that quorate found
    Explain(explain::ExplainArgs),
    /// Print completions for a shell
    Completions(completions::CompletionsArgs),
    /// Print the manual page
    Man,
}

/// Does what was asked.
///
/// # Errors
/// What it could not do, for the person.
pub fn run(cli: Cli) -> Result<Exit> {
    logging::init()?;
    let Cli { how, what } = cli;
    let Some(what) = what else { return bare(&how) };
    match what {
        What::Up(args) => up::up(&how, &args, Request::default()),
        What::Check(args) => check::check(&how, &args),
        What::Status(target) => told(status::status(&how, &target)),
        What::Members(target) => members::members(&how, &target),
        What::Restart(target) => up::restart(&how, target),
        What::Replace(args) => up::replace(&how, args),
        What::Recover(args) => up::recover(&how, args),
        What::Reset(args) => reset::reset(&how, &args),
        What::Plan(args) => told(plan::plan(&how, &args)),
        What::Practice(args) => practice::practice(&how, &args),
        What::Certs(verb) => told(certs::certs(&how, &verb)),
        What::Kubernetes(args) => told(kubernetes::kubernetes(&how, &args)),
        What::Shell(args) => shell::shell(&how, &args),
        What::Replay(args) => told(replay::replay(&how, &args)),
        What::Demo(pace) => told(replay::demo(&how, &pace)),
        What::Export(args) => export::export(&how, &args),
        What::Report(args) => told(export::report(&how, &args)),
        What::Explain(args) => told(explain::explain(&args)),
        What::Completions(args) => told(completions::completions(Cli::command(), &args)),
        What::Man => told(man::man(Cli::command())),
    }
}

/// Whoever reads no further, as `head` does, has what they wanted: what was to be done is done.
fn told(how: Result<Exit>) -> Result<Exit> {
    let left = |error: &(dyn std::error::Error + 'static)| {
        let error = error.downcast_ref::<io::Error>();
        error.is_some_and(|error| error.kind() == io::ErrorKind::BrokenPipe)
    };
    how.or_else(|error| if error.chain().any(left) { Ok(Exit::Success) } else { Err(error) })
}

/// No word at all: the wizard, where there is somebody to be led.
fn bare(how: &How) -> Result<Exit> {
    if how.wants_tui() {
        return interactive::wizard::open(&Options::default(), false);
    }
    let help = Cli::command().render_help();
    writeln!(io::stderr(), "{NO_WORD}\n\n{help}")?;
    Ok(Exit::Usage)
}
