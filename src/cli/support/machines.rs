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

use super::find::LoadedCluster;
use crate::{
    cli::{
        args::GlobalArgs,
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
pub(crate) enum BuildEvent {
    At { percent: u8, doing: String },
    Up { machines: usize },
    Failed { why: String },
}

/// Returns the members whose practice machines are switched off.
pub(crate) fn switched_off(loaded: &LoadedCluster) -> Vec<MemberName> {
    let dir = loaded.file.parent().filter(|_| loaded.practice);
    dir.map(practice::switched_off).unwrap_or_default()
}

/// Starts a practice cluster's machines if all of them are switched off.
pub(crate) fn switched_on(global: &GlobalArgs, loaded: &LoadedCluster) -> Result<()> {
    let Some(options) = all_off(loaded) else { return Ok(()) };
    say(global, "The practice machines are switched off. Starting them.")?;
    if !practice::needs_root() {
        return machines_up(global, &options).map(drop);
    }
    let mut sudo = as_root(&options, global.quiet)?;
    sudo.args(["practice", "up", "--quiet"]).args(words(&options));
    let started = sudo.status().wrap_err("failed to start sudo")?;
    if started.success() { Ok(()) } else { Err(refused("the practice machines did not start")) }
}

/// Returns the options that restart a practice cluster's machines, if all are switched off.
pub(crate) fn all_off(loaded: &LoadedCluster) -> Option<Options> {
    let dir = loaded.file.parent()?.to_owned();
    let off = switched_off(loaded).len() == loaded.cluster.members.len();
    off.then(|| Options { dir, ..Options::default() })
}

/// Returns the command that restarts the machines, in backticks for use in a message.
pub(crate) fn start_again(loaded: &LoadedCluster) -> String {
    let dir = loaded.elsewhere().map(|dir| format!(" --dir {}", dir.display()));
    format!("`quorate practice up{}`", dir.unwrap_or_default())
}

/// Creates an SSH connector whose errors identify practice machines that are switched off.
pub(crate) fn over_ssh(
    loaded: &LoadedCluster,
    prompter: Arc<dyn Prompter>,
    accept_new: bool,
) -> SshConnector {
    let connector = SshConnector::new(loaded.cluster.login.clone(), prompter, accept_new);
    connector.with_off(switched_off(loaded), start_again(loaded))
}

/// Starts the machines, and shows a progress bar or progress lines.
pub(crate) fn machines_up(global: &GlobalArgs, options: &Options) -> Result<practice::Up> {
    let bar = bar(global);
    let mut last_decile = None;
    let up = machines(global, options, &mut |percent, activity| {
        // Without a progress bar, print a line every 10%.
        if bar.is_hidden() && last_decile != Some(percent / 10) {
            // Keep building even if stderr is closed.
            let _ = say(global, &format!("{percent:3} %  {activity}"));
            last_decile = Some(percent / 10);
        }
        bar.set_position(percent.into());
        bar.set_message(activity);
    });
    bar.finish_and_clear();
    up
}

/// Checks this computer, offers to install missing packages, and builds and boots the machines.
pub(crate) fn machines(
    global: &GlobalArgs,
    options: &Options,
    on_progress: &mut dyn FnMut(u8, String),
) -> Result<practice::Up> {
    let paint = Paint(global.manner().colour);
    for check in practice::check(options) {
        let message = format!("{}: {}", check.what, check.says);
        match check.verdict {
            // Missing packages are handled below, and this process is already root.
            Verdict::Look if !matches!(check.what, "packages" | "root") => {
                say(global, &format!("{} {message}; {}", paint.look("!"), check.way_out))?;
            }
            Verdict::Wrong => return Err(refused(format!("{message}; {}", check.way_out))),
            Verdict::Ok | Verdict::Look => {}
        }
    }
    let missing = practice::missing_tools();
    if !missing.is_empty() {
        for tool in &missing {
            say(global, &format!("missing: {} ({})", tool.name, tool.what_for))?;
        }
        let agreed = global.yes
            || ask::line("Install them with apt-get? (yes or no) ")
                .is_some_and(|answer| answer.trim() == "yes");
        if !agreed {
            return Err(refused(
                "the practice machines need these packages; install them, or use \
                                --yes",
            ));
        }
        let names: Vec<_> = missing.iter().map(|tool| tool.name).collect();
        on_progress(0, format!("installing {} on this computer", names.join(", ")));
        practice::install(&missing).wrap_err("failed to install the packages")?;
    }
    let up = practice::up(options, &mut |progress| on_progress(progress.percent, progress.doing));
    up.wrap_err("failed to start the machines")
}

fn bar(global: &GlobalArgs) -> ProgressBar {
    if global.quiet || global.json || global.plain || !io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template("{bar:32} {percent:>3} %  {elapsed}  {msg}");
    let bar = ProgressBar::new(100);
    if let Ok(style) = style {
        bar.set_style(style);
    }
    bar
}

/// Explains why root is needed, and builds a command that runs quorate through sudo. sudo prompts
/// on the terminal itself, so quorate never sees the password.
pub(crate) fn as_root(options: &Options, quiet: bool) -> Result<Command> {
    if !quiet {
        announce(options)?;
    }
    let program = std::env::current_exe().wrap_err("failed to find the quorate program")?;
    let mut sudo = Command::new("sudo");
    sudo.arg("--").arg(program);
    Ok(sudo)
}

/// Lists the privileged commands, before sudo asks for a password.
fn announce(options: &Options) -> Result<()> {
    let mut out = io::stderr();
    writeln!(
        out,
        "Practice machines need root, for these commands only. sudo may ask for your password:"
    )?;
    let commands = practice::privileged_commands(options);
    let longest = commands.iter().map(|(command, _)| command.chars().count()).max();
    let width = longest.unwrap_or_default();
    for (command, purpose) in commands {
        writeln!(out, "  {command:width$}  {purpose}")?;
    }
    Ok(())
}

/// Converts the options back to command-line arguments.
pub(crate) fn words(options: &Options) -> Vec<OsString> {
    let mut args: Vec<OsString> = vec!["--dir".into(), options.dir.clone().into()];
    let mut add = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            args.extend([name.into(), value.into()]);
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
        args.extend(source.into_iter().flat_map(|source| ["--etcd-source".into(), source]));
    }
    args
}

/// Makes a local release folder absolute, and checks that it exists.
pub(crate) fn releases(source: Source) -> Result<Source> {
    let Source::Folder(path) = source else { return Ok(source) };
    match in_home(&path.to_string_lossy()).canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(Source::Folder(folder)),
        _ => Err(wrong(format!(
            "there is no folder {} with releases of etcd on this computer",
            path.display()
        ))),
    }
}

pub(crate) fn say(global: &GlobalArgs, text: &str) -> Result<()> {
    if !global.quiet {
        writeln!(io::stderr(), "{text}")?;
    }
    Ok(())
}
