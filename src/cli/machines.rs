//! Starts and deletes practice machines from the command line, with questions and a progress bar.

use std::{
    io::{self, IsTerminal, Write},
    process::Command,
    time::Duration,
};

use color_eyre::eyre::{Result, WrapErr};
use indicatif::{ProgressBar, ProgressStyle};
use itertools::Itertools;

use super::{args::GlobalArgs, output::print_note, stream};
use crate::{
    app::{
        self,
        cluster_file::LoadedCluster,
        deletion,
        machines::{
            MachinesError, ensure_startable, options_if_all_off, privileged_command,
            refuse_if_blocked, sudo_notice, to_args,
        },
    },
    pki::Verdict,
    runtime::practice::{self, Mode, Options},
    ui::plain::{ask, lines::Paint},
};

/// Starts a practice cluster's machines if all of them are switched off.
pub(crate) fn start_if_off(global: &GlobalArgs, loaded: &LoadedCluster) -> Result<()> {
    let Some(options) = options_if_all_off(loaded) else { return Ok(()) };
    print_note(global, "The practice machines are switched off. Starting them.")?;
    if !practice::needs_root() {
        return start_with_progress(global, &options).map(drop);
    }

    ensure_startable(&options)?;
    let mut command = explained_root_command(global, &options)?;
    command.args(["practice", "up", "--quiet"]).args(to_args(&options));
    let started = command.status().wrap_err_with(|| start_error(&command))?;
    if started.success() { Ok(()) } else { Err(app::Error::from(MachinesError::NotStarted).into()) }
}

/// Starts the machines, and shows a progress bar or progress lines.
pub(crate) fn start_with_progress(
    global: &GlobalArgs,
    options: &Options,
) -> Result<practice::RunningLab> {
    let bar = progress_bar(global);
    let mut last_decile = None;
    let up = start_machines(global, options, &mut |percent, activity| {
        // Without a progress bar, print a line every 10%, and all lines about installing the tools.
        if bar.is_hidden() && (percent == 0 || last_decile != Some(percent / 10)) {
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
    practice::ensure_manageable(options)?;
    check_computer(global, options)?;
    install_missing_tools(global, options, on_progress)?;

    let up =
        practice::up(options, &mut |progress| on_progress(progress.percent, progress.activity));
    up.wrap_err("failed to start the machines")
}

/// Fails if this computer cannot run the machines, and prints the warnings about it.
fn check_computer(global: &GlobalArgs, options: &Options) -> Result<()> {
    let checks = practice::check(options);
    refuse_if_blocked(&checks)?;

    let paint = Paint(global.output_options().color);
    for check in checks {
        // Missing packages are installed next, and this process is already root.
        let is_handled = matches!(check.label.as_str(), "packages" | "root");
        if check.verdict == Verdict::Warning && !is_handled {
            let warning = format!("{}: {}; {}", check.label, check.message, check.remedy);
            print_note(global, &format!("{} {warning}", paint.warning("!")))?;
        }
    }
    Ok(())
}

/// Fails if the user declines.
fn install_missing_tools(
    global: &GlobalArgs,
    options: &Options,
    on_progress: &mut dyn FnMut(u8, String),
) -> Result<()> {
    let missing = practice::missing_tools(Mode::of(options));
    if missing.is_empty() {
        return Ok(());
    }

    for tool in &missing {
        print_note(global, &format!("missing: {} ({})", tool.name, tool.purpose))?;
    }
    let agreed =
        global.yes || ask::confirm("Install them with apt-get? (yes or no) ", "yes") == Some(true);
    if !agreed {
        return Err(app::Error::from(MachinesError::PackagesDeclined).into());
    }

    let names = missing.iter().map(|tool| tool.name).join(", ");
    on_progress(0, format!("installing {names} on this computer"));
    practice::install(&missing, &mut |note| on_progress(0, note))
        .wrap_err("failed to install the packages")?;
    // Some checks need the packages.
    refuse_if_blocked(&practice::check(options))?;
    Ok(())
}

/// Asks a user at a terminal before the machines are deleted. Returns whether it has asked.
pub(crate) fn confirm_deletion(global: &GlobalArgs, options: &Options) -> Result<bool> {
    if global.yes || global.json || !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        return Ok(false);
    }
    let Some(losses) = deletion::describe(options)? else { return Ok(false) };
    match ask::confirm(&format!("{losses}\nDelete all of it? (yes or no) "), "yes") {
        Some(true) => Ok(true),
        Some(false) => Err(app::Error::from(MachinesError::DeletionDeclined).into()),
        // The process has no controlling terminal.
        None => Ok(false),
    }
}

/// Deletes the machines, and shows the progress on a terminal. Returns whether there were any.
pub(crate) fn delete_with_progress(global: &GlobalArgs, options: &Options) -> Result<bool> {
    let bar = progress_bar(global);
    let prints_lines = bar.is_hidden() && io::stderr().is_terminal() && !global.json;
    bar.enable_steady_tick(Duration::from_millis(200));
    let existed = practice::delete_with_progress(options, &mut |progress| {
        if prints_lines {
            // Keep deleting even if the terminal is closed.
            let _ = print_note(global, &progress.activity);
        }
        bar.set_position(progress.percent.into());
        bar.set_message(progress.activity);
    });
    bar.finish_and_clear();
    existed.wrap_err("failed to delete the machines")
}

/// The context for a [`privileged_command`] that could not be started.
pub(crate) fn start_error(command: &Command) -> String {
    format!("failed to start {}", command.get_program().display())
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

/// Builds the command that runs quorate as root, and explains a use of sudo unless it is `--quiet`.
pub(crate) fn explained_root_command(global: &GlobalArgs, options: &Options) -> Result<Command> {
    let command = privileged_command(options)?;
    if Mode::of(options) == Mode::Sudo && !global.quiet {
        write!(stream::stderr(), "{}", sudo_notice(options))?;
    }
    Ok(command)
}
