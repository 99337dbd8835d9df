//! Practice machines on this computer: made, stopped, deleted; bare, with a cluster on them.

use std::{
    ffi::OsString,
    io::{self, IsTerminal, Write},
    os::unix::process::CommandExt,
    process::Command,
    sync::Arc,
    thread,
};

use color_eyre::eyre::{Result, WrapErr};
use indicatif::{ProgressBar, ProgressStyle};

use super::run;
use crate::{
    cli::{
        How, Practice, PracticeOptions, PracticeVerb, Target, Up, interactive::building::Told,
        refused, support::find::Found, wrong,
    },
    cluster::{MemberName, etcd::Source},
    engine::connector::ssh::SshConnector,
    exit::Exit,
    pki::Verdict,
    plain::{ask, lines::Paint},
    practice,
    practice::{Options, State},
    ssh::{prompt::Prompter, ssh_config::in_home},
    steps::Request,
};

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
    if crate::cli::interactive::wanted(how) {
        return crate::cli::interactive::wizard::open(options, true);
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
    let cluster =
        Some(options.dir.join(crate::cli::support::find::FILE).to_string_lossy().into_owned());
    run::up(how, &Up { target: Target { cluster }, ..Up::default() }, Request::default())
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
            Ok(crate::cli::exit_of(&error))
        }
    }
}

/// The options as they are written on a command line.
pub(crate) fn words(options: &Options) -> Vec<OsString> {
    let mut words: Vec<OsString> = vec!["--dir".into(), options.dir.clone().into()];
    let mut add = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            words.extend([name.into(), value.into()]);
        }
    };
    add("--release", options.release.map(|release| release.to_string()));
    add("--machines", options.machines.map(|machines| machines.to_string()));
    add("--subnet", options.subnet.map(|subnet| subnet.to_string()));
    add("--token", options.token.as_ref().map(ToString::to_string));
    if let Some((version, source)) = &options.etcd {
        add("--etcd", Some(version.to_string()));
        let source = match source {
            Source::Upstream => None,
            Source::Mirror(url) => Some(url.into()),
            Source::Folder(folder) => Some(folder.into()),
        };
        words.extend(source.into_iter().flat_map(|source| ["--etcd-source".into(), source]));
    }
    words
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

/// Where releases of etcd come from; a folder as it is found from anywhere.
pub(crate) fn releases(source: Source) -> Result<Source> {
    let Source::Folder(typed) = source else { return Ok(source) };
    match in_home(&typed.to_string_lossy()).canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(Source::Folder(folder)),
        _ => Err(wrong(format!(
            "there is no folder {} with releases of etcd on this computer",
            typed.display()
        ))),
    }
}

fn say(how: &How, text: &str) -> Result<()> {
    if !how.quiet {
        writeln!(io::stderr(), "{text}")?;
    }
    Ok(())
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

/// The nodes of a cluster on practice machines that are switched off.
pub(crate) fn switched_off(found: &Found) -> Vec<MemberName> {
    let dir = found.file.parent().filter(|_| found.practice);
    dir.map(practice::switched_off).unwrap_or_default()
}

/// Starts the machines of a practice cluster if all are switched off, and says so.
pub(crate) fn switched_on(how: &How, found: &Found) -> Result<()> {
    let Some(options) = all_off(found) else { return Ok(()) };
    say(how, "The practice machines are switched off. Starting them.")?;
    if !practice::needs_root() {
        return machines_up(how, &options).map(drop);
    }
    let mut sudo = as_root(&options, how.quiet)?;
    sudo.args(["practice", "up", "--quiet"]).args(words(&options));
    let started = sudo.status().wrap_err("failed to start sudo")?;
    if started.success() { Ok(()) } else { Err(refused("the practice machines did not start")) }
}

/// The machines of a practice cluster, if all of them are switched off.
pub(crate) fn all_off(found: &Found) -> Option<Options> {
    let dir = found.file.parent()?.to_owned();
    let off = switched_off(found).len() == found.cluster.members.len();
    off.then(|| Options { dir, ..Options::default() })
}

/// The command that starts them again.
pub(crate) fn start_again(found: &Found) -> String {
    let dir = found.elsewhere().map(|dir| format!(" --dir {}", dir.display()));
    format!("`quorate practice up{}`", dir.unwrap_or_default())
}

/// Logs in to the nodes of that cluster. Of a practice machine that is switched off it says so.
pub(crate) fn over_ssh(
    found: &Found,
    prompter: Arc<dyn Prompter>,
    accept_new: bool,
) -> SshConnector {
    let connect = SshConnector::new(found.cluster.login.clone(), prompter, accept_new);
    connect.with_off(switched_off(found), start_again(found))
}

/// The same with a bar, or ten lines without a terminal.
fn machines_up(how: &How, options: &Options) -> Result<practice::Up> {
    let bar = bar(how);
    let mut told = None;
    let up = machines(how, options, &mut |percent, doing| {
        // Without a terminal a line says where it is, ten times in all.
        if bar.is_hidden() && told != Some(percent / 10) {
            // Nobody reads any more: the machines are made all the same.
            let _ = say(how, &format!("{percent:3} %  {doing}"));
            told = Some(percent / 10);
        }
        bar.set_position(percent.into());
        bar.set_message(doing);
    });
    bar.finish_and_clear();
    up
}

/// Checks this computer, installs what is missing after a yes, builds and boots.
fn machines(
    how: &How,
    options: &Options,
    tell: &mut dyn FnMut(u8, String),
) -> Result<practice::Up> {
    let paint = Paint(how.manner().colour);
    for check in practice::check(options) {
        let words = format!("{}: {}", check.what, check.says);
        match check.verdict {
            // Missing packages are listed below, root is there by now.
            Verdict::Look if !matches!(check.what, "packages" | "root") => {
                say(how, &format!("{} {words}; {}", paint.look("!"), check.way_out))?;
            }
            Verdict::Wrong => return Err(refused(format!("{words}; {}", check.way_out))),
            Verdict::Ok | Verdict::Look => {}
        }
    }
    let missing = practice::missing_tools();
    if !missing.is_empty() {
        for tool in &missing {
            say(how, &format!("missing: {} ({})", tool.name, tool.what_for))?;
        }
        let agreed = how.yes
            || ask::line("Install them with apt-get? (yes or no) ")
                .is_some_and(|answer| answer.trim() == "yes");
        if !agreed {
            return Err(refused(
                "the practice machines need these packages; install them, or use \
                                --yes",
            ));
        }
        let names: Vec<_> = missing.iter().map(|tool| tool.name).collect();
        tell(0, format!("installing {} on this computer", names.join(", ")));
        practice::install(&missing).wrap_err("failed to install the packages")?;
    }
    let up = practice::up(options, &mut |progress| tell(progress.percent, progress.doing));
    up.wrap_err("failed to start the machines")
}

fn bar(how: &How) -> ProgressBar {
    if how.quiet || how.json || how.plain || !io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{bar:32} {percent:>3} %  {elapsed}  {msg}");
    let bar = ProgressBar::new(100);
    if let Ok(style) = style {
        bar.set_style(style);
    }
    bar
}

/// This program with these words once more, as root.
fn sudo(how: &How, options: &Options) -> Result<Command> {
    let mut sudo = as_root(options, how.quiet)?;
    sudo.args(std::env::args_os().skip(1));
    Ok(sudo)
}

/// This program through sudo, which asks on the plain terminal itself: no password passes through
/// quorate. First it is said what root is needed for.
pub(crate) fn as_root(options: &Options, quiet: bool) -> Result<Command> {
    if !quiet {
        announce(options)?;
    }
    let program = std::env::current_exe().wrap_err("failed to find the quorate program")?;
    let mut sudo = Command::new("sudo");
    sudo.arg("--").arg(program);
    Ok(sudo)
}

/// What root is needed for, before sudo asks.
fn announce(options: &Options) -> Result<()> {
    let mut out = io::stderr();
    writeln!(
        out,
        "Practice machines need root, for these commands only. sudo may ask for your password:"
    )?;
    let commands = practice::privileged_commands(options);
    let longest = commands.iter().map(|(command, _)| command.chars().count()).max();
    let width = longest.unwrap_or_default();
    for (command, what_for) in commands {
        writeln!(out, "  {command:width$}  {what_for}")?;
    }
    Ok(())
}
