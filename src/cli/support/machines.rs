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

use super::{find::LoadedCluster, user_files::parse_path};
use crate::{
    cli::{
        args::GlobalArgs,
        error::{refusal_error, usage_error},
    },
    cluster::{MemberName, etcd::Source},
    engine::connector::ssh::SshConnector,
    pki::Verdict,
    plain::{ask, lines::Paint},
    practice::{self, Options},
    ssh::prompt::Prompter,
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
pub(crate) fn start_if_off(global: &GlobalArgs, loaded: &LoadedCluster) -> Result<()> {
    let Some(options) = options_if_all_off(loaded) else { return Ok(()) };
    print_note(global, "The practice machines are switched off. Starting them.")?;
    if !practice::needs_root() {
        return start_with_progress(global, &options).map(drop);
    }
    let mut sudo = sudo_command(&options, global.quiet)?;
    sudo.args(["practice", "up", "--quiet"]).args(to_args(&options));
    let started = sudo.status().wrap_err("failed to start sudo")?;
    if started.success() {
        Ok(())
    } else {
        Err(refusal_error("the practice machines did not start"))
    }
}

/// Returns the options that restart a practice cluster's machines, if all are switched off.
pub(crate) fn options_if_all_off(loaded: &LoadedCluster) -> Option<Options> {
    let dir = loaded.file.parent()?.to_owned();
    let off = switched_off(loaded).len() == loaded.cluster.members.len();
    off.then(|| Options { dir, ..Options::default() })
}

/// Returns the command that restarts the machines, in backticks for use in a message.
pub(crate) fn restart_command(loaded: &LoadedCluster) -> String {
    let dir = loaded.custom_practice_dir().map(|dir| format!(" --dir {}", dir.display()));
    format!("`quorate practice up{}`", dir.unwrap_or_default())
}

/// Creates an SSH connector whose errors identify practice machines that are switched off.
pub(crate) fn ssh_connector(
    loaded: &LoadedCluster,
    prompter: Arc<dyn Prompter>,
    accept_new: bool,
) -> SshConnector {
    let connector = SshConnector::new(loaded.cluster.login.clone(), prompter, accept_new);
    connector.with_powered_off(switched_off(loaded), restart_command(loaded))
}

/// Starts the machines, and shows a progress bar or progress lines.
pub(crate) fn start_with_progress(
    global: &GlobalArgs,
    options: &Options,
) -> Result<practice::RunningLab> {
    let bar = progress_bar(global);
    let mut last_decile = None;
    let up = start_machines(global, options, &mut |percent, activity| {
        // Without a progress bar, print a line every 10%.
        if bar.is_hidden() && last_decile != Some(percent / 10) {
            // Keep building even if stderr is closed.
            let _ = print_note(global, &format!("{percent:3} %  {activity}"));
            last_decile = Some(percent / 10);
        }
        bar.set_position(percent.into());
        bar.set_message(activity);
    });
    bar.finish_and_clear();
    up
}

/// Checks this computer, offers to install missing packages, and builds and boots the machines.
pub(crate) fn start_machines(
    global: &GlobalArgs,
    options: &Options,
    on_progress: &mut dyn FnMut(u8, String),
) -> Result<practice::RunningLab> {
    let paint = Paint(global.output_options().color);
    for check in practice::check(options) {
        let message = format!("{}: {}", check.label, check.message);
        match check.verdict {
            // Missing packages are handled below, and this process is already root.
            Verdict::Look if !matches!(check.label, "packages" | "root") => {
                print_note(global, &format!("{} {message}; {}", paint.yellow("!"), check.remedy))?;
            }
            Verdict::Wrong => return Err(refusal_error(format!("{message}; {}", check.remedy))),
            Verdict::Ok | Verdict::Look => {}
        }
    }
    let missing = practice::missing_tools();
    if !missing.is_empty() {
        for tool in &missing {
            print_note(global, &format!("missing: {} ({})", tool.name, tool.purpose))?;
        }
        let agreed = global.yes
            || ask::line("Install them with apt-get? (yes or no) ")
                .is_some_and(|answer| answer.trim() == "yes");
        if !agreed {
            return Err(refusal_error(
                "the practice machines need these packages; install them, or use \
                                --yes",
            ));
        }
        let names: Vec<_> = missing.iter().map(|tool| tool.name).collect();
        on_progress(0, format!("installing {} on this computer", names.join(", ")));
        practice::install(&missing).wrap_err("failed to install the packages")?;
    }
    let up =
        practice::up(options, &mut |progress| on_progress(progress.percent, progress.activity));
    up.wrap_err("failed to start the machines")
}

fn progress_bar(global: &GlobalArgs) -> ProgressBar {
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
pub(crate) fn sudo_command(options: &Options, quiet: bool) -> Result<Command> {
    if !quiet {
        print_privileged_commands(options)?;
    }
    let program = std::env::current_exe().wrap_err("failed to find the quorate program")?;
    let mut sudo = Command::new("sudo");
    sudo.arg("--").arg(program);
    Ok(sudo)
}

/// Lists the privileged commands, before sudo asks for a password.
fn print_privileged_commands(options: &Options) -> Result<()> {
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
pub(crate) fn to_args(options: &Options) -> Vec<OsString> {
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
pub(crate) fn resolve_source(source: Source) -> Result<Source> {
    let Source::Folder(path) = source else { return Ok(source) };
    match parse_path(&path.to_string_lossy()).canonicalize() {
        Ok(folder) if folder.is_dir() => Ok(Source::Folder(folder)),
        _ => Err(usage_error(format!(
            "there is no folder {} with releases of etcd on this computer",
            path.display()
        ))),
    }
}

pub(crate) fn print_note(global: &GlobalArgs, text: &str) -> Result<()> {
    if !global.quiet {
        writeln!(io::stderr(), "{text}")?;
    }
    Ok(())
}
