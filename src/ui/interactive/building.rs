//! Builds practice machines while the TUI shows the progress. A child process does the work as
//! root, or in a user namespace. sudo asks for the password in the plain terminal, before the TUI
//! opens.

use std::{
    io::{self, BufRead, BufReader, Read, Write},
    process::{Child, Stdio},
    sync::{
        Arc,
        mpsc::{Receiver, channel},
    },
    thread,
};

use itertools::Itertools;

use crate::{
    app::{
        FailedTo, Result,
        machines::{BuildEvent, ensure_startable, privileged_command, sudo_notice, to_args},
    },
    base::sanitize,
    runtime::practice::{self, Mode, Options, SampleAction, State},
    ui::{
        screen::{self, Context, JobError, Model},
        terminal,
    },
};

pub(crate) enum BuildOutcome {
    /// The machines are up, and the user continues.
    Up,
    /// The machines are not up, and the user returns to the menu.
    Back,
    /// The user quit.
    Quit,
}

/// Builds the machines, unless they are already up.
pub(crate) fn build(
    terminal: &mut terminal::Session,
    options: &Options,
    model: &Model,
) -> Result<BuildOutcome> {
    let machines = match options.sample {
        Some(SampleAction::Replace) => Vec::new(),
        _ => practice::status(options).unwrap_or_default(),
    };
    if are_up_as_requested(&machines, options) {
        return Ok(BuildOutcome::Up);
    }

    let machines_exist = !machines.is_empty();
    let uses_sudo = Mode::of(options) == Mode::Sudo;
    if let Err(error) = ensure_startable(options) {
        return show_progress(terminal, model, machines_exist, move |_| Err(JobError::new(error)));
    }
    if uses_sudo {
        terminal.release()?;
        write!(io::stderr(), "{}", sudo_notice(options))?;
    }

    let mut child = spawn_build(options)?;
    let stdin = child.stdin.take();
    let stderr_lines = child.stderr.take().map(capture_stderr).transpose()?;
    let mut lines = child.stdout.take().map(|out| BufReader::new(out).lines());

    // sudo may wait indefinitely for a password. The first line shows that the child has started.
    let first = lines.as_mut().and_then(Iterator::next).and_then(Result::ok);
    let Some(first) = first else {
        let status = child.wait().failed_to("wait for sudo")?;
        let stderr = stderr_lines.map_or_default(|lines| lines.iter().join("\n"));
        let reason = if stderr.is_empty() { status.to_string() } else { stderr };
        let problem = if uses_sudo { "No root access." } else { "The build did not start." };
        return show_progress(terminal, model, machines_exist, move |_| {
            Err(JobError::new(format!("{problem}\n{reason}")))
        });
    };

    let lines = lines.into_iter().flatten();
    let options = options.clone();
    let outcome = show_progress(terminal, model, machines_exist, move |on_progress| {
        forward_progress(first, lines, stderr_lines, on_progress)?;
        practice::add_mirror_login(&options).map_err(JobError::new)
    });
    drop(stdin);
    // With its stdin closed, the child cleans up and exits.
    let _ = child.wait();
    outcome
}

fn are_up_as_requested(machines: &[practice::Status], options: &Options) -> bool {
    let up = machines.iter().filter(|machine| machine.state == State::Running).count();
    let is_own = options.student.is_none() || options.student == practice::student(&options.dir);
    let matches_options =
        options.machines.is_none_or(|wanted| wanted == up) && options.etcd.is_none() && is_own;
    up > 0 && up == machines.len() && matches_options
}

fn spawn_build(options: &Options) -> Result<Child> {
    let mut command = privileged_command(options)?;
    command.args(["practice", "up", "--json", "--yes", "--with-parent"]).args(to_args(options));
    // The child's stdin carries no data. Closing it cancels the build.
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command.spawn().failed_to("start building the machines")
}

fn show_progress(
    terminal: &mut terminal::Session,
    model: &Model,
    machines_exist: bool,
    work: impl FnOnce(&mut dyn FnMut(u8, String)) -> Result<(), JobError> + Send + 'static,
) -> Result<BuildOutcome> {
    let mut page = Model::from(Context {
        appearance: model.appearance,
        computer: Arc::clone(&model.computer),
        ..Context::default()
    });
    page.pages.lab.building.machines_exist = machines_exist;
    page.pages.lab.building.members_up.truncate(model.pages.wizard.welcome.machine_count());
    let (exit, _) =
        terminal::show_build_progress(terminal, page, work).failed_to("use the terminal")?;
    Ok(match exit {
        screen::Exit::Done => BuildOutcome::Up,
        screen::Exit::Back => BuildOutcome::Back,
        _ => BuildOutcome::Quit,
    })
}

/// Forwards the child's progress until the build ends.
fn forward_progress(
    first: String,
    rest: impl Iterator<Item = io::Result<String>>,
    stderr_lines: Option<Receiver<String>>,
    on_progress: &mut dyn FnMut(u8, String),
) -> Result<(), JobError> {
    let lines = std::iter::once(first).chain(rest.map_while(Result::ok));
    for line in lines {
        match serde_json::from_str(&line) {
            Ok(BuildEvent::At { percent, doing }) => {
                on_progress(percent, sanitize::truncated_line(&doing, 80));
            }
            Ok(BuildEvent::Up { .. }) => return Ok(()),
            Ok(BuildEvent::Failed { why: reason }) => return Err(JobError::new(reason)),
            Err(_) => {}
        }
    }

    let stderr = stderr_lines.map_or_default(|lines| lines.try_iter().join("\n"));
    Err(JobError::new(format!("quorate stopped before the machines were ready.\n{stderr}")))
}

/// Collects standard error, at most 200 lines, to keep it off the screen.
fn capture_stderr(stderr: impl Read + Send + 'static) -> io::Result<Receiver<String>> {
    let (lines, stderr_lines) = channel();
    thread::Builder::new().name("stderr".to_owned()).spawn(move || {
        for line in BufReader::new(stderr).lines().map_while(Result::ok).take(200) {
            if lines.send(sanitize::line(line.as_bytes())).is_err() {
                return;
            }
        }
    })?;
    Ok(stderr_lines)
}
