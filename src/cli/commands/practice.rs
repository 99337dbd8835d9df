//! Practice machines on this computer: made, stopped, deleted; bare, with a cluster on them.

use std::{
    io::{self, Write},
    net::Ipv4Addr,
    os::unix::process::CommandExt,
    path::PathBuf,
    process::Command,
    thread,
};

use clap::{Args, Subcommand};
use color_eyre::eyre::{Result, WrapErr};

use super::up::{self, Up};
use crate::{
    cli::{
        args::{How, Target},
        error::{exit_of, wrong},
        interactive::wizard,
        support::{
            find::FILE,
            machines::{Told, as_root, machines, machines_up, releases, say},
        },
    },
    cluster::{EtcdVersion, MemberName, Release, Token, etcd},
    exit::Exit,
    practice::{self, Options, State},
    steps::Request,
};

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

pub(crate) fn practice(how: &How, args: &Practice) -> Result<Exit> {
    let options = options(&args.options)?;
    let Some(verb) = &args.verb else { return with_a_cluster(how, &options) };
    match verb {
        PracticeVerb::Status => status(&options),
        _ if practice::needs_root() => {
            Err(sudo(how, &options)?.exec()).wrap_err("failed to start sudo")
        }
        PracticeVerb::Up { with_parent } if how.json => told(how, &options, *with_parent),
        PracticeVerb::Up { .. } => up(how, &options),
        PracticeVerb::Stop => {
            practice::stop(&options).wrap_err("failed to stop the machines")?;
            say(how, "stopped; the disks are kept. To start them again: quorate practice up")?;
            Ok(Exit::Success)
        }
        PracticeVerb::New { nodes } => {
            let names = nodes.iter().map(MemberName::as_str).collect::<Vec<_>>().join(", ");
            practice::new_nodes(&options, nodes)
                .wrap_err_with(|| format!("failed to give {names} a fresh disk"))?;
            say(
                how,
                &format!("fresh disk: {names}\nTo bring them back into a cluster: quorate up"),
            )?;
            Ok(Exit::Success)
        }
        PracticeVerb::Delete => {
            let was = practice::delete(&options).wrap_err("failed to delete the machines")?;
            say(how, if was { "deleted; nothing is left" } else { "nothing to delete" })?;
            Ok(Exit::Success)
        }
    }
}

/// Machines, and a cluster on them.
fn with_a_cluster(how: &How, options: &Options) -> Result<Exit> {
    if how.wants_tui() {
        return wizard::open(options, true);
    }
    // Root makes the machines; the cluster on them is the person's own work, log and all.
    if practice::needs_root() {
        let made = sudo(how, options)?.arg("up").status().wrap_err("failed to start sudo")?;
        if !made.success() {
            return Ok(Exit::Incomplete);
        }
    } else {
        machines_up(how, options)?;
    }
    let cluster = Some(options.dir.join(FILE).to_string_lossy().into_owned());
    up::up(how, &Up { target: Target { cluster }, ..Up::default() }, Request::default())
}

/// Machines alone; says how a cluster is made on them.
fn up(how: &How, options: &Options) -> Result<Exit> {
    let up = machines_up(how, options)?;
    for (name, address) in &up.machines {
        say(how, &format!("{name}  {address}"))?;
    }
    let elsewhere = options.dir != Options::default().dir;
    let file = up.cluster_file.display().to_string();
    let cluster = if elsewhere { file.as_str() } else { "practice" };
    let then = if up.booted == 0 { "The machines were already up" } else { "The machines are up" };
    say(how, &format!("{then}. To set up a cluster on them: quorate up {cluster}"))?;
    Ok(Exit::Success)
}

/// Brings the machines up, and says on standard output how far that is: a JSON object a line.
fn told(how: &How, options: &Options, with_parent: bool) -> Result<Exit> {
    if with_parent {
        // Nobody waits any more: what builds the image dies with us, and nothing half-built stays.
        thread::Builder::new().name("parent".to_owned()).spawn(|| {
            drop(io::copy(&mut io::stdin(), &mut io::sink()));
            std::process::exit(Exit::Stopped.code().into());
        })?;
    }
    let mut out = io::stdout();
    let mut tell = |told: &Told| -> Result<()> {
        serde_json::to_writer(&mut out, told)?;
        out.write_all(b"\n")?;
        Ok(out.flush()?)
    };
    tell(&Told::At { percent: 0, doing: "checking this computer".to_owned() })?;
    let up = machines(how, options, &mut |percent, doing| {
        // A reader that is gone has its own way to end this.
        drop(tell(&Told::At { percent, doing }));
    });
    match up {
        Ok(up) => {
            tell(&Told::Up { machines: up.machines.len() })?;
            Ok(Exit::Success)
        }
        Err(error) => {
            tell(&Told::Failed { why: format!("{error:#}") })?;
            Ok(exit_of(&error))
        }
    }
}

fn options(args: &PracticeOptions) -> Result<Options> {
    let etcd = match (args.etcd, &args.etcd_source) {
        (Some(version), source) => Some((version, releases(source.clone().unwrap_or_default())?)),
        (None, None) => None,
        (None, Some(_)) => {
            return Err(wrong("--etcd-source needs a release; add one, such as --etcd 3.6.17"));
        }
    };
    Ok(Options {
        dir: args.dir.clone(),
        release: args.release,
        machines: args.machines.as_ref().and_then(|n| n.parse().ok()),
        subnet: args.subnet,
        token: args.token.clone(),
        etcd,
    })
}

fn status(options: &Options) -> Result<Exit> {
    let machines = practice::status(options).wrap_err("failed to check the machines")?;
    let mut out = io::stdout();
    if machines.is_empty() {
        writeln!(out, "no practice machines in {}", options.dir.display())?;
    }
    for machine in &machines {
        let state = match machine.state {
            State::Running => "running",
            State::Stopped => "stopped",
            State::Broken => "broken; `quorate practice up` repairs it",
        };
        writeln!(out, "{}  {}  {state}", machine.name, machine.address)?;
    }
    Ok(Exit::Success)
}

/// This program with these words once more, as root.
fn sudo(how: &How, options: &Options) -> Result<Command> {
    let mut sudo = as_root(options, how.quiet)?;
    sudo.args(std::env::args_os().skip(1));
    Ok(sudo)
}
