//! The command line and its help texts.

mod commands;
mod interactive;
mod support;

use std::{
    env,
    io::{self, IsTerminal, Write as _},
    net::Ipv4Addr,
    path::PathBuf,
};

use clap::{Args, CommandFactory, Parser, Subcommand, ValueEnum};
use color_eyre::eyre::Result;

use crate::{
    cluster::{ClusterId, ClusterName, EtcdVersion, MemberName, Release, Token, etcd},
    exit::Exit,
    plain::{Manner, Verbosity},
    practice::{Error as MachinesError, Options},
    steps::Request,
};

/// Turns bare machines into a highly available, TLS-secured etcd cluster, and shows every step.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, propagate_version = true, max_term_width = 100)]
#[command(after_help = EXAMPLES)]
pub struct Cli {
    #[command(flatten)]
    pub(crate) how: How,
    #[command(subcommand)]
    pub(crate) what: Option<What>,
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

#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag of the command line")]
pub(crate) struct How {
    /// Print lines instead of showing a screen
    #[arg(long, global = true, display_order = 100)]
    pub plain: bool,
    /// Print events and results as JSON
    #[arg(long, global = true, display_order = 100)]
    pub json: bool,
    /// Start, and install missing tools, without asking
    #[arg(long, global = true, display_order = 100)]
    pub yes: bool,
    /// When to use color
    #[arg(long, global = true, display_order = 100, default_value = "auto", value_name = "WHEN")]
    pub color: When,
    /// Print only the result
    #[arg(short, long, global = true, display_order = 100)]
    pub quiet: bool,
    /// Print each task and its output
    #[arg(short, long, global = true, display_order = 100, conflicts_with = "quiet")]
    pub verbose: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum When {
    Auto,
    Always,
    Never,
}

#[derive(Debug, Subcommand)]
pub(crate) enum What {
    /// Set up the cluster; run it again to continue
    Up(Up),
    /// Show what `up` would do, and the cluster you will get
    Plan(Plan),
    /// Check every step on every machine; changes nothing
    Check(Check),
    /// Show whether clients can write, and how many members can still fail; needs no login
    Status(Target),
    /// Check every member, and print the member table
    Members(Target),
    /// Restart all members, one at a time; with three or more, writes continue
    Restart(Target),
    /// Bring a member back on a new machine
    Replace(Replace),
    /// Continue with the newest data that is left, after most members have lost theirs
    Recover(Recover),
    /// Undo what `up` did; data is moved aside, not deleted
    Reset(Reset),
    /// Open a shell on a node; `--plain` first prints what is left to do there
    Shell {
        /// The member's name
        node: MemberName,
        #[command(flatten)]
        target: Target,
    },
    /// Create practice machines on this computer, and a cluster on them
    Practice(Practice),
    /// Create or check certificates
    #[command(subcommand)]
    Certs(Certs),
    /// Write what Kubernetes needs to use the cluster: certificates and settings
    Kubernetes(Kubernetes),
    /// Save a run as a recording, web page, picture or transcript
    Export(commands::export::Export),
    /// Replay a run; connects to no machine
    Replay(commands::replay::Replay),
    /// Replay a recorded example; needs no machines, network or root
    Demo(commands::replay::Pace),
    /// Write a report about a run, to hand in or to attach to a ticket
    Report(commands::export::Report),
    /// Explain a problem that quorate found
    Explain {
        /// The name shown with the problem; without it, lists all names
        finding: Option<String>,
    },
    /// Print completions for a shell
    Completions {
        /// Which shell
        shell: clap_complete::Shell,
    },
    /// Print the manual page
    Man,
}

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Target {
    /// The cluster's name, folder or file, or "practice" [default: ./cluster.toml, else practice]
    pub cluster: Option<String>,
}

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct Up {
    #[command(flatten)]
    pub target: Target,
    /// Run only if this is still the plan; `quorate plan` shows its ID
    #[arg(long, value_name = "ID")]
    pub plan: Option<String>,
    /// Move aside whatever is in the way on this node; can be repeated
    #[arg(long, value_name = "NODE")]
    pub move_aside: Vec<MemberName>,
    /// Remove this member, which is not in the cluster file; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub remove: Vec<String>,
    /// Look after the existing cluster with this ID, which was not set up from the cluster file
    #[arg(long, value_name = "ID")]
    pub adopt: Option<ClusterId>,
    /// Apply this file even though another copy of it has changed the cluster since
    #[arg(long)]
    pub accept_older_file: bool,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Recover {
    #[command(flatten)]
    pub target: Target,
    /// Continue without this member, whose machine is off for good; can be repeated
    #[arg(long, value_name = "NAME|ID")]
    pub gone: Vec<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Plan {
    #[command(flatten)]
    pub target: Target,
    /// Print the plan as a script that needs only ssh
    #[arg(long = "as", value_name = "FORM")]
    pub form: Option<Form>,
    /// Check the machines first, instead of assuming that they are new
    #[arg(long)]
    pub live: bool,
    /// Save the plan next to the cluster file; `up --plan` runs only that plan
    #[arg(long, requires = "live", conflicts_with = "form")]
    pub save: bool,
    /// The release to assume for the machines
    #[arg(long, default_value = "bookworm")]
    pub release: Release,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Form {
    /// A POSIX shell script
    Sh,
}

#[derive(Debug, Args)]
pub(crate) struct Check {
    #[command(flatten)]
    pub target: Target,
    /// Warn about certificates that expire within this many days
    #[arg(long, value_name = "N", default_value_t = 30)]
    pub warn_days: u32,
    /// Accept the host keys of new machines, but never a changed key
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Replace {
    /// The member's name
    pub node: MemberName,
    #[command(flatten)]
    pub target: Target,
    /// Accept the new machine's host key without asking
    #[arg(long)]
    pub accept_new_host_keys: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Reset {
    #[command(flatten)]
    pub target: Target,
    /// Also remove the packages
    #[arg(long)]
    pub packages: bool,
    /// Confirm with the cluster's name, instead of being asked for it
    #[arg(long, value_name = "NAME")]
    pub confirm: Option<ClusterName>,
}

#[derive(Debug, Args)]
pub(crate) struct Practice {
    #[command(flatten)]
    pub options: PracticeOptions,
    #[command(subcommand)]
    pub verb: Option<PracticeVerb>,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct PracticeOptions {
    /// The folder for image, disks and cluster file
    #[arg(long, global = true, default_value = "/var/lib/quorate")]
    pub dir: PathBuf,
    /// The Debian release of the machines [default: bookworm]
    #[arg(long, global = true)]
    pub release: Option<Release>,
    /// The number of machines: 3, 5 or 7 [default: 5]
    #[arg(long, global = true, value_parser = ["3", "5", "7"])]
    pub machines: Option<String>,
    /// Their /24 network [default: 198.18.30.0]
    #[arg(long, global = true)]
    pub subnet: Option<Ipv4Addr>,
    /// The cluster's token, which is part of every ID
    #[arg(long, global = true)]
    pub token: Option<Token>,
    /// The etcd release to install, such as 3.6.17 [default: Debian's package]
    #[arg(long, global = true, value_name = "VERSION", value_parser = etcd::release)]
    pub etcd: Option<EtcdVersion>,
    /// A folder or URL with etcd releases, if the machines cannot download them from upstream
    #[arg(long, global = true, value_name = "FOLDER|URL")]
    pub etcd_source: Option<etcd::Source>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PracticeVerb {
    /// Create and start the machines, without a cluster
    Up {
        /// Stop when standard input closes
        #[arg(long, hide = true)]
        with_parent: bool,
    },
    /// Shut the machines down, and keep their disks
    Stop,
    /// Show which machines are running
    Status,
    /// Give machines fresh disks
    New {
        /// Their names
        #[arg(value_name = "NODE", required = true)]
        nodes: Vec<MemberName>,
    },
    /// Stop the machines, and delete everything made for them
    Delete,
}

#[derive(Debug, Args)]
pub(crate) struct Kubernetes {
    #[command(flatten)]
    pub target: Target,
    /// Where the files go
    #[arg(long, value_name = "DIR", default_value = "kubernetes")]
    pub into: PathBuf,
    /// How many days the API server's certificate is valid
    #[arg(long, default_value_t = 365)]
    pub days: u32,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Certs {
    /// Create the certificates that are missing, and a CA if there is none
    ///
    /// If the cluster file has `{member}` in [tls], each member gets a pair of its own, and so do the
    /// API server, the operator and backups. Existing files are never changed.
    Issue {
        #[command(flatten)]
        target: Target,
        /// Where the files go
        #[arg(long, default_value = ".")]
        into: PathBuf,
        /// How many days they are valid
        #[arg(long, default_value_t = 365)]
        days: u32,
        /// Create a new CA, even if the cluster has one
        #[arg(long)]
        new_ca: bool,
    },
    /// Replace a cluster's certificates with new ones from its CA; the old ones are renamed
    Renew {
        #[command(flatten)]
        target: Target,
        /// How many days they are valid
        #[arg(long, default_value_t = 365)]
        days: u32,
    },
    /// Check a cluster's certificates
    Inspect {
        #[command(flatten)]
        target: Target,
    },
    /// Find the right certificates in a folder, whatever the files are called
    ///
    /// For certificates from a CA team, the keys are in the folder `requests` next to the cluster file,
    /// where `certs request` put them.
    Sort {
        /// The folder; files can be PEM, DER, PKCS#7 or PKCS#12
        folder: PathBuf,
        #[command(flatten)]
        target: Target,
        /// Copy what the cluster needs to this folder, as PEM
        #[arg(long)]
        into: Option<PathBuf>,
    },
    /// Create keys, signing requests and a letter to your CA team
    Request {
        #[command(flatten)]
        target: Target,
        /// Where the files go [default: the folder `requests` next to the cluster file]
        #[arg(long)]
        into: Option<PathBuf>,
    },
}

impl How {
    /// How to print.
    pub(crate) fn manner(&self) -> Manner {
        let set = |name| env::var_os(name).is_some_and(|value| !value.is_empty());
        let colour = match self.color {
            When::Always => true,
            When::Never => false,
            When::Auto => {
                let dumb = env::var_os("TERM").is_some_and(|term| term == "dumb");
                io::stdout().is_terminal() && !set("NO_COLOR") && !dumb
            }
        };
        let verbosity = match (self.quiet, self.verbose) {
            (true, _) => Verbosity::Quiet,
            (_, true) => Verbosity::Verbose,
            _ => Verbosity::Normal,
        };
        Manner { verbosity, colour, json: self.json }
    }
}

/// Does what was asked.
///
/// # Errors
/// What it could not do, for the person.
pub fn run(cli: Cli) -> Result<Exit> {
    let Cli { how, what } = cli;
    let Some(what) = what else { return bare(&how) };
    match what {
        What::Up(args) => commands::run::up(&how, &args, Request::default()),
        What::Check(args) => commands::run::check(&how, &args),
        What::Status(target) => told(commands::status::status(&how, &target)),
        What::Members(target) => commands::run::members(&how, &target),
        What::Restart(target) => commands::restart::restart(&how, target),
        What::Replace(args) => commands::replace::replace(&how, args),
        What::Recover(args) => commands::recover::recover(&how, args),
        What::Reset(args) => commands::run::reset(&how, &args),
        What::Plan(args) => told(commands::plan::plan(&how, &args)),
        What::Practice(args) => commands::practice::practice(&how, &args),
        What::Certs(verb) => told(commands::certs::certs(&how, &verb)),
        What::Kubernetes(args) => told(commands::kubernetes::kubernetes(&how, &args)),
        What::Shell { node, target } => commands::shell::shell(&how, &node, &target),
        What::Replay(args) => told(commands::replay::replay(&how, &args)),
        What::Demo(pace) => told(commands::replay::demo(&how, &pace)),
        What::Export(args) => commands::export::export(&how, &args),
        What::Report(args) => told(commands::export::report(&how, &args)),
        What::Explain { finding } => told(commands::explain::explain(finding.as_deref())),
        What::Completions { shell } => told(commands::completions::completions(shell)),
        What::Man => told(commands::man::man()),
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
    if interactive::wanted(how) {
        return interactive::wizard::open(&Options::default(), false);
    }
    let help = Cli::command().render_help();
    writeln!(io::stderr(), "{NO_WORD}\n\n{help}")?;
    Ok(Exit::Usage)
}

/// A mistake of the person's, with the exit code that tells what it came to.
#[derive(Debug, thiserror::Error)]
#[error("{says}")]
pub struct Wrong {
    says: String,
    /// How the program ends.
    pub exit: Exit,
}

/// How the program ends after that.
#[must_use]
pub fn exit_of(error: &color_eyre::eyre::Report) -> Exit {
    let exit = |error: &(dyn std::error::Error + 'static)| {
        let machines = error.downcast_ref().filter(|error: &&MachinesError| error.is_usage());
        let wrong = error.downcast_ref::<Wrong>().map(|wrong| wrong.exit);
        wrong.or(machines.map(|_| Exit::Usage))
    };
    error.chain().find_map(exit).unwrap_or(Exit::Incomplete)
}

/// The command line or the cluster file is wrong; nothing was done.
fn wrong(says: impl Into<String>) -> color_eyre::eyre::Report {
    Wrong { says: says.into(), exit: Exit::Usage }.into()
}

/// Refused, before anything was changed.
fn refused(says: impl Into<String>) -> color_eyre::eyre::Report {
    Wrong { says: says.into(), exit: Exit::Refused }.into()
}
