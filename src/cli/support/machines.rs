//! Starts practice machines, through sudo or a user namespace if necessary, and connects to them.

use std::{
    env,
    ffi::OsString,
    fs::File,
    io::{self, IsTerminal, Write},
    path::{Path, PathBuf},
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
    cluster::{Etcd, MemberName, etcd::Source},
    logic::{
        steps::install::tarball::{ARCHITECTURES, archive_name},
        student::Student,
    },
    pki::Verdict,
    runtime::{
        engine::connector::ssh::SshConnector,
        practice::{self, Check, Mode, Options},
        ssh::{network::Network, prompt::Prompter},
    },
    ui::plain::{ask, lines::Paint},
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
    lab_dir(loaded).map(practice::switched_off).unwrap_or_default()
}

fn lab_dir(loaded: &LoadedCluster) -> Option<&Path> {
    loaded.file.parent().filter(|_| loaded.practice)
}

/// Returns the student that a practice cluster was built for, unless its token was changed since.
pub(crate) fn student(loaded: &LoadedCluster) -> Option<Student> {
    practice::student(lab_dir(loaded)?).filter(|student| *student.token() == loaded.cluster.token)
}

/// Returns the network that the cluster's nodes are in.
pub(crate) fn network(loaded: &LoadedCluster) -> Network {
    lab_dir(loaded).and_then(practice::network_socket).map_or(Network::Host, Network::Namespace)
}

/// Returns the options with which OpenSSH's client reaches the cluster's network.
pub(crate) fn ssh_options(loaded: &LoadedCluster) -> Result<Vec<String>> {
    let Some(dir) = lab_dir(loaded).filter(|_| network(loaded) != Network::Host) else {
        return Ok(Vec::new());
    };
    // ssh expands `%`, and then hands the command to a shell.
    let quote = |path: &Path| {
        shlex::try_quote(&path.to_string_lossy()).map(|quoted| quoted.replace('%', "%%"))
    };
    let proxy = format!("{} practice connect --dir {} %h %p", quote(&program()?)?, quote(dir)?);
    Ok(vec![format!("-oProxyCommand={proxy}"), "-oProxyUseFdpass=yes".to_owned()])
}

/// Refuses another user's practice machines, unless that user has shared their keys.
pub(crate) fn ensure_readable(loaded: &LoadedCluster) -> Result<()> {
    let Some(owner) = lab_dir(loaded).and_then(practice::other_owner) else { return Ok(()) };
    let is_denied = |key: &PathBuf| {
        File::open(key).is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied)
    };
    if !is_denied(&loaded.cluster.tls.key) {
        return Ok(());
    }
    let owner = if owner == 0 { "root".to_owned() } else { format!("user {owner}") };
    Err(refusal_error(format!(
        "these machines belong to {owner}; for your own, run `quorate practice`"
    )))
}

/// Starts a practice cluster's machines if all of them are switched off.
pub(crate) fn start_if_off(global: &GlobalArgs, loaded: &LoadedCluster) -> Result<()> {
    let Some(options) = options_if_all_off(loaded) else { return Ok(()) };
    print_note(global, "The practice machines are switched off. Starting them.")?;
    if !practice::needs_root() {
        return start_with_progress(global, &options).map(drop);
    }
    ensure_startable(&options)?;
    let mut command = privileged_command(&options, global.quiet)?;
    command.args(["practice", "up", "--quiet"]).args(to_args(&options));
    let started = command.status().wrap_err_with(|| start_error(&command))?;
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
    connector
        .with_network(network(loaded))
        .with_powered_off(switched_off(loaded), restart_command(loaded))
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
    practice::ensure_manageable(options)?;
    let checks = practice::check(options);
    refuse_if_blocked(&checks)?;
    for check in checks {
        let message = format!("{}: {}", check.label, check.message);
        match check.verdict {
            // Missing packages are handled below, and this process is already root.
            Verdict::Look if !matches!(check.label, "packages" | "root") => {
                print_note(global, &format!("{} {message}; {}", paint.yellow("!"), check.remedy))?;
            }
            Verdict::Ok | Verdict::Look | Verdict::Wrong => {}
        }
    }
    let missing = practice::missing_tools(Mode::of(options));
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

/// Refuses if the machines cannot start, before sudo prompts or a user namespace is created.
pub(crate) fn ensure_startable(options: &Options) -> Result<()> {
    practice::ensure_manageable(options)?;
    // Root checks this computer later, and can read more of it than a user before sudo.
    if Mode::of(options) == Mode::Rootless {
        refuse_if_blocked(&practice::check(options))?;
    }
    Ok(())
}

/// Lists every failed check, so that one request to an administrator is enough.
pub(crate) fn refuse_if_blocked(checks: &[Check]) -> Result<()> {
    let failed = checks.iter().filter(|check| check.verdict == Verdict::Wrong);
    let lines: String = failed
        .map(|check| format!("{}: {}; {}\n", check.label, check.message, check.remedy))
        .collect();
    if lines.is_empty() {
        return Ok(());
    }
    Err(refusal_error(format!("{lines}To watch a recorded run meanwhile: quorate demo")))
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

/// Builds a command that runs quorate as root: in a user namespace, or through sudo after explaining
/// why. sudo prompts on the terminal itself, so quorate never sees the password.
pub(crate) fn privileged_command(options: &Options, quiet: bool) -> Result<Command> {
    practice::ensure_manageable(options)?;
    let program = program()?;
    match Mode::of(options) {
        Mode::Root => Ok(Command::new(program)),
        Mode::Rootless => Ok(practice::in_namespace(&options.dir, &program)),
        Mode::Sudo => {
            if !quiet {
                print_privileged_commands(options)?;
            }
            let mut sudo = Command::new("sudo");
            sudo.arg("--").arg(program);
            Ok(sudo)
        }
    }
}

/// The context for a [`privileged_command`] that could not be started.
pub(crate) fn start_error(command: &Command) -> String {
    format!("failed to start {}", command.get_program().display())
}

fn program() -> Result<PathBuf> {
    env::current_exe().wrap_err("failed to find the quorate program")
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
    add("--student", options.student.as_ref().map(ToString::to_string));
    if let Some((version, source)) = &options.etcd {
        add("--etcd", Some(version.to_string()));
        let source = match source {
            Source::Upstream => None,
            Source::Mirror(url) => Some(url.into()),
            Source::Folder(folder) => Some(folder.into()),
        };
        args.extend(source.into_iter().flat_map(|source| ["--etcd-source".into(), source]));
    }
    args.extend(options.without_root.then(|| "--without-root".into()));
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

/// The usual name of the release's archive, if the release comes from a folder that has none.
pub(crate) fn missing_archive(etcd: &Etcd) -> Option<String> {
    let (Source::Folder(folder), Some(version)) = (&etcd.source, etcd.version) else { return None };
    let names = ARCHITECTURES.map(|(arch, _)| archive_name(version, arch));
    let is_missing = !names.iter().any(|name| folder.join(name).is_file());
    names.into_iter().next().filter(|_| is_missing)
}

pub(crate) fn print_note(global: &GlobalArgs, text: &str) -> Result<()> {
    if !global.quiet {
        writeln!(io::stderr(), "{text}")?;
    }
    Ok(())
}
