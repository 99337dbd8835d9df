//! `quorate practice`: manages practice machines on this computer.

use std::{
    io::{self, Write},
    net::{IpAddr, Ipv4Addr, SocketAddr},
    os::{fd::AsFd, unix::process::CommandExt},
    path::PathBuf,
    process::Command,
    thread,
    time::Duration,
};

use clap::{Args, Subcommand};
use color_eyre::eyre::{Result, WrapErr};
use itertools::Itertools;

use super::up::{self, UpArgs};
use crate::{
    app::{
        Exit,
        cluster_file::{CLUSTER_FILE, find_file},
        course::ChosenCourse,
        machines::{BuildEvent, ensure_startable, refuse_if_blocked},
        releases::resolve_source,
    },
    base::platform,
    cli::{
        args::{GlobalArgs, Target},
        error::usage_error,
        machines::{
            confirm_deletion, delete_with_progress, explained_root_command, start_error,
            start_machines, start_with_progress,
        },
        output::print_note,
        plain_run::load_cluster,
        stream,
    },
    cluster::{EtcdVersion, MemberName, Release, Token, etcd, url_login::SplitUrl},
    logic::{script::quote, steps::Request, student::Student},
    runtime::{
        practice::{self, Mode, Options, SampleAction, State},
        ssh::{
            Cancel,
            network::{Network, SocketServer, pass_socket},
        },
    },
    ui::interactive::{self, wizard},
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Debug, Args)]
pub(crate) struct PracticeArgs {
    #[command(flatten)]
    pub options: PracticeOptions,
    #[command(subcommand)]
    pub verb: Option<PracticeCommand>,
}

#[derive(Clone, Debug, Args)]
pub(crate) struct PracticeOptions {
    /// The folder for image, disks and cluster file [default: /var/lib/quorate, or
    /// ~/.local/share/quorate/practice without root]
    #[arg(long, global = true)]
    pub dir: Option<PathBuf>,
    /// Run the machines in a user namespace, even if you can use sudo
    #[arg(long, global = true)]
    pub without_root: bool,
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
    /// Your name, for the report; the token is derived from it
    #[arg(long, global = true, value_name = "NAME", conflicts_with = "token")]
    pub student: Option<Student>,
    /// The etcd release to install, such as 3.6.18 [default: Debian's package]
    #[arg(long, global = true, value_name = "VERSION", value_parser = etcd::release)]
    pub etcd: Option<EtcdVersion>,
    /// A folder or URL with etcd releases, if the machines cannot download them from upstream
    #[arg(long, global = true, value_name = "FOLDER|URL")]
    pub etcd_source: Option<etcd::Source>,
    /// For scripts/try, with --yes: show the setup on the screen, on machines that the first lab replaces
    #[arg(long, global = true, hide = true)]
    pub sample: bool,
    /// For the wizard: replace the machines if they are the sample
    #[arg(long, global = true, hide = true, conflicts_with = "sample")]
    pub replace_sample: bool,
}

#[derive(Debug, Subcommand)]
pub(crate) enum PracticeCommand {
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
        /// The names of the machines
        #[arg(value_name = "NODE", required = true)]
        nodes: Vec<MemberName>,
    },
    /// Stop the machines, and delete everything made for them; asks first in a terminal
    Delete,
    /// Keep the network of machines without root, and hand out sockets in it
    #[command(hide = true)]
    HoldNetwork,
    /// Connect to a machine without root, and pass the socket to ssh
    #[command(hide = true)]
    Connect { address: IpAddr, port: u16 },
}

pub(crate) fn practice(global: &GlobalArgs, args: &PracticeArgs) -> Result<Exit> {
    refuse_if_blocked(practice::check_platform(platform::CURRENT).as_slice())?;

    let starts = matches!(args.verb, None | Some(PracticeCommand::Up { .. }));
    let mut options = options(&args.options, starts)?;
    if starts {
        options.course = global.chosen_course()?.as_ref().and_then(ChosenCourse::for_new_machines);
    }
    if starts && options.has_mirror_login() {
        let warning = "quorate: other users can read the password in --etcd-source in the process \
                       list; a folder with the release needs none";
        print_note(global, warning)?;
    }
    let Some(command) = &args.verb else { return up_with_cluster(global, &options) };

    let file = options.dir.join(CLUSTER_FILE);
    if matches!(command, PracticeCommand::Up { .. })
        && file.exists()
        && let Some(chosen) = global.chosen_course()?
    {
        chosen.assign_to(&find_file(&file)?)?;
    }
    let is_confirmed =
        matches!(command, PracticeCommand::Delete) && confirm_deletion(global, &options)?;

    match command {
        PracticeCommand::Status => status(&options),
        PracticeCommand::HoldNetwork => hold_network(&options),
        PracticeCommand::Connect { address, port } => connect(&options, (*address, *port).into()),
        PracticeCommand::Up { .. } if practice::needs_root() && options.has_mirror_login() => {
            ensure_startable(&options)?;
            start_as_root(&mut repeat_as_root(global, &options)?, &options)
        }
        _ if practice::needs_root() && (starts || !is_rootless_without_folder(&options)) => {
            if starts {
                ensure_startable(&options)?;
            }
            exec_as_root(global, &options, is_confirmed)
        }
        PracticeCommand::Up { with_parent } if global.json => {
            up_json(global, &options, *with_parent)
        }
        PracticeCommand::Up { .. } => up(global, &options),
        PracticeCommand::Stop => stop(global, &options),
        PracticeCommand::New { nodes } => recreate(global, &options, nodes),
        PracticeCommand::Delete => delete(global, &options),
    }
}

/// Without a folder, there is nothing to stop or delete, and no namespace may be available.
fn is_rootless_without_folder(options: &Options) -> bool {
    !options.dir.exists() && Mode::of(options) == Mode::Rootless
}

/// Replaces this process with the same command as root, and returns only on error. If the user has
/// confirmed the command, it does not ask again.
fn exec_as_root(global: &GlobalArgs, options: &Options, is_confirmed: bool) -> Result<Exit> {
    let mut command = repeat_as_root(global, options)?;
    if is_confirmed {
        command.arg("--yes");
    }
    Err(command.exec()).wrap_err_with(|| start_error(&command))
}

/// Runs a command that starts the machines, and returns its result.
fn start_as_root(command: &mut Command, options: &Options) -> Result<Exit> {
    let status = command.status().wrap_err_with(|| start_error(command))?;
    if status.success() {
        practice::add_mirror_login(options).wrap_err("failed to save the mirror's login")?;
    }
    let mut exits = [Exit::Success, Exit::Usage, Exit::Refused, Exit::Stopped].into_iter();
    Ok(exits.find(|exit| status.code() == Some(exit.code().into())).unwrap_or(Exit::Incomplete))
}

fn stop(global: &GlobalArgs, options: &Options) -> Result<Exit> {
    practice::stop(options).wrap_err("failed to stop the machines")?;

    let command = practice::advised_command(None, &options.dir);
    let note = format!("stopped; the disks are kept. To continue: {command}");
    print_note(global, &note)?;
    Ok(Exit::Success)
}

fn recreate(global: &GlobalArgs, options: &Options, nodes: &[MemberName]) -> Result<Exit> {
    let names = nodes.iter().join(", ");
    practice::recreate_machines(options, nodes)
        .wrap_err_with(|| format!("failed to give {names} a fresh disk"))?;

    let cluster = cluster_argument(options);
    let note = format!("fresh disk: {names}\nTo set up etcd there again: quorate up {cluster}");
    print_note(global, &note)?;
    Ok(Exit::Success)
}

fn delete(global: &GlobalArgs, options: &Options) -> Result<Exit> {
    let existed = delete_with_progress(global, options)?;
    print_note(global, if existed { "deleted; nothing is left" } else { "nothing to delete" })?;
    Ok(Exit::Success)
}

/// Starts the machines, and sets up a cluster on them.
fn up_with_cluster(global: &GlobalArgs, options: &Options) -> Result<Exit> {
    if global.wants_tui() {
        return Ok(wizard::open(
            options,
            global.chosen_course()?.as_ref(),
            &wizard::Start::Practice,
        )?);
    }

    // Only the machines need root. Set up the cluster as the user, who then owns the run log.
    if practice::needs_root() {
        ensure_startable(options)?;
        if start_as_root(repeat_as_root(global, options)?.arg("up"), options)? != Exit::Success {
            return Ok(Exit::Incomplete);
        }
    } else {
        start_with_progress(global, options)?;
    }

    let cluster = Some(options.dir.join(CLUSTER_FILE).to_string_lossy().into_owned());
    let target = Target { cluster, copy_keys: false };
    if options.sample == Some(SampleAction::Create) && global.allows_tui() {
        return Ok(interactive::run_unattended(&load_cluster(global, &target)?)?);
    }
    up::up(global, &UpArgs { target, ..UpArgs::default() }, Request::default())
}

/// Starts the machines, and prints the command that sets up a cluster on them.
fn up(global: &GlobalArgs, options: &Options) -> Result<Exit> {
    let up = start_with_progress(global, options)?;
    // The sample's setup follows by itself.
    if options.sample == Some(SampleAction::Create) {
        return Ok(Exit::Success);
    }

    for (name, address) in &up.machines {
        print_note(global, &format!("{name}  {address}"))?;
    }
    let cluster = cluster_argument(options);
    let headline =
        if up.booted == 0 { "The machines were already up" } else { "The machines are up" };
    print_note(global, &format!("{headline}. To set up a cluster on them: quorate up {cluster}"))?;
    Ok(Exit::Success)
}

/// Starts the machines, and prints progress to stdout as JSON lines.
fn up_json(global: &GlobalArgs, options: &Options, with_parent: bool) -> Result<Exit> {
    if with_parent {
        exit_when_stdin_closes()?;
    }

    emit(&BuildEvent::At { percent: 0, doing: "checking this computer".to_owned() })?;
    let up = start_machines(global, options, &mut |percent, doing| {
        // Ignore a broken pipe: the parent cancels by closing stdin.
        drop(emit(&BuildEvent::At { percent, doing }));
    });

    match up {
        Ok(up) => {
            emit(&BuildEvent::Up { machines: up.machines.len() })?;
            Ok(Exit::Success)
        }
        Err(error) => {
            emit(&BuildEvent::Failed { why: format!("{error:#}") })?;
            Err(error)
        }
    }
}

/// The image builder dies with this process, and leaves no partial image.
fn exit_when_stdin_closes() -> io::Result<()> {
    thread::Builder::new().name("parent".to_owned()).spawn(|| {
        drop(io::copy(&mut io::stdin(), &mut io::sink()));
        std::process::exit(Exit::Stopped.code().into());
    })?;
    Ok(())
}

/// Prints one JSON line.
fn emit(event: &BuildEvent) -> Result<()> {
    let mut out = stream::stdout();
    serde_json::to_writer(&mut out, event)?;
    out.write_all(b"\n")?;
    Ok(out.flush()?)
}

/// Names the machines' cluster in an advised command.
fn cluster_argument(options: &Options) -> String {
    let file = options.dir.join(CLUSTER_FILE);
    match find_file(&file) {
        Ok(loaded) => loaded.argument(),
        Err(_) => quote(&file.to_string_lossy()).into_owned(),
    }
}

/// `starts` is whether the command may create machines, which decides the default folder.
fn options(args: &PracticeOptions, starts: bool) -> Result<Options> {
    let etcd = match (args.etcd, &args.etcd_source) {
        (Some(version), source) => {
            Some((version, resolve_source(source.clone().unwrap_or_default())?))
        }
        (None, None) => None,
        (None, Some(_)) => {
            return Err(usage_error(
                "--etcd-source needs a release; add one, such as --etcd 3.6.18",
            ));
        }
    };
    let sample = if args.sample {
        Some(SampleAction::Create)
    } else {
        args.replace_sample.then_some(SampleAction::Replace)
    };

    Ok(Options {
        dir: machines_dir(args, starts),
        without_root: args.without_root,
        release: args.release,
        machines: args.machines.as_ref().and_then(|number| number.parse().ok()),
        subnet: args.subnet,
        token: args.token.clone(),
        student: args.student.clone(),
        etcd,
        course: None,
        sample,
    })
}

fn machines_dir(args: &PracticeOptions, starts: bool) -> PathBuf {
    if let Some(dir) = &args.dir {
        return dir.clone();
    }

    let existing = practice::existing_dir();
    if !starts && !args.without_root && practice::is_practice_dir(&existing) {
        existing
    } else {
        practice::default_dir(args.without_root)
    }
}

fn status(options: &Options) -> Result<Exit> {
    let machines = practice::status(options).wrap_err("failed to check the machines")?;
    let mut out = stream::stdout();
    if machines.is_empty() {
        writeln!(out, "no practice machines in {}", options.dir.display())?;
    }
    let repair = practice::advised_command(Some("up"), &options.dir);
    for machine in &machines {
        let state = match machine.state {
            State::Running => "running",
            State::Stopped => "stopped",
            State::Broken => &format!("broken; `{repair}` repairs it"),
        };
        writeln!(out, "{}  {}  {state}", machine.name, machine.address)?;
    }
    Ok(Exit::Success)
}

/// Builds a command that repeats the current invocation with the privileges that it needs.
fn repeat_as_root(global: &GlobalArgs, options: &Options) -> Result<Command> {
    let mut command = explained_root_command(global, options)?;
    // sudo logs its command line.
    command.args(std::env::args_os().skip(1).map(|word| match word.to_str() {
        Some(text) => SplitUrl::new(text).public.into(),
        None => word,
    }));
    Ok(command)
}

/// Prints one line when it listens, and then serves until it is killed.
fn hold_network(options: &Options) -> Result<Exit> {
    let path = network_socket(options)?;
    let server = SocketServer::bind(&path)
        .wrap_err_with(|| format!("failed to listen on {}", path.display()))?;
    writeln!(stream::stdout(), "listening")?;
    server.serve();
    Ok(Exit::Success)
}

/// Acts as ssh's proxy command.
fn connect(options: &Options, address: SocketAddr) -> Result<Exit> {
    let socket = Network::Namespace(network_socket(options)?)
        .connect(address, CONNECT_TIMEOUT, &Cancel::default())
        .wrap_err_with(|| format!("failed to connect to {address}"))?;
    pass_socket(io::stdout().as_fd(), socket.as_fd())
        .wrap_err("failed to pass the connection to ssh; set ProxyUseFdpass=yes")?;
    Ok(Exit::Success)
}

fn network_socket(options: &Options) -> Result<PathBuf> {
    practice::network_socket(&options.dir).ok_or_else(|| {
        usage_error(format!("no practice machines without root in {}", options.dir.display()))
    })
}
