//! Starts practice machines, through sudo if necessary, and detects those that are switched off.

use std::{
    ffi::OsString,
    io::{self, IsTerminal, Write},
    process::Command,
    sync::Arc,
};

use color_eyre::eyre::{Result, WrapErr};
use indicatif::{ProgressBar, ProgressStyle};
use serde::{Deserialize, Serialize};

use super::find::Found;
use crate::{
    cli::{
        args::How,
        error::{refused, wrong},
    },
    cluster::{MemberName, etcd::Source},
    engine::connector::ssh::SshConnector,
    pki::Verdict,
    plain::{ask, lines::Paint},
    practice::{self, Options},
    ssh::{prompt::Prompter, ssh_config::in_home},
};

/// Progress of the process that builds the machines, as JSON lines.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Told {
    At { percent: u8, doing: String },
    Up { machines: usize },
    Failed { why: String },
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
pub(crate) fn machines_up(how: &How, options: &Options) -> Result<practice::Up> {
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
pub(crate) fn machines(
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

pub(crate) fn say(how: &How, text: &str) -> Result<()> {
    if !how.quiet {
        writeln!(io::stderr(), "{text}")?;
    }
    Ok(())
}
