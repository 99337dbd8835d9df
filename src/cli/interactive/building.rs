//! Builds practice machines while the page with the quorum toy is shown. A second quorate process
//! does the work as root; sudo asks for the password in the plain terminal, before the TUI opens.

use std::{
    io::{self, BufRead, BufReader, Read},
    process::{Command, Stdio},
    sync::mpsc::{Receiver, channel},
    thread,
};

use color_eyre::eyre::{Result, WrapErr};

use crate::{
    cli::support::machines::{Told, as_root, words},
    practice::{self, Options, State},
    sanitize,
    screen::{self, Context, Model},
    tui,
};

/// How the build ended.
pub(crate) enum Built {
    /// The machines are up, and the user continues.
    Up,
    /// They are not; back to the choices.
    Back,
    /// The user quit.
    Left,
}

/// Builds the machines, unless they are already up.
pub(crate) fn build(
    terminal: &mut tui::Session,
    options: &Options,
    model: &Model,
) -> Result<Built> {
    let there = practice::status(options).unwrap_or_default();
    let up = there.iter().filter(|machine| machine.state == State::Running).count();
    let same = options.machines.is_none_or(|wanted| wanted == up) && options.etcd.is_none();
    if up > 0 && up == there.len() && same {
        return Ok(Built::Up);
    }
    let mut command = if practice::needs_root() {
        terminal.release()?;
        as_root(options, false)?
    } else {
        Command::new(std::env::current_exe().wrap_err("failed to find the quorate program")?)
    };
    command.args(["practice", "up", "--json", "--yes", "--with-parent"]).args(words(options));
    // Nothing is ever written to its standard input. Once that closes, it stops building.
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().wrap_err("failed to start building the machines")?;
    let held = child.stdin.take();
    let said = child.stderr.take().map(overhear).transpose()?;
    let mut lines = child.stdout.take().map(|out| BufReader::new(out).lines());
    // sudo can wait for a password as long as it likes; the first line shows that it is done.
    let first = lines.as_mut().and_then(Iterator::next).and_then(Result::ok);
    let Some(first) = first else {
        let status = child.wait().wrap_err("failed to wait for sudo")?;
        let said = said.map(|said| said.iter().collect::<Vec<_>>().join("\n")).unwrap_or_default();
        let why = if said.is_empty() { status.to_string() } else { said };
        return show(terminal, model, move |_| Err(format!("No root access.\n{why}")));
    };
    let lines = lines.into_iter().flatten();
    let built = show(terminal, model, move |tell| follow(first, lines, said, tell));
    drop(held);
    // With its standard input closed, it undoes what it has begun, and exits.
    let _ = child.wait();
    built
}

fn show(
    terminal: &mut tui::Session,
    model: &Model,
    work: impl FnOnce(&mut dyn FnMut(u8, String)) -> Result<(), String> + Send + 'static,
) -> Result<Built> {
    let page =
        Model::from(Context { look: model.look, offset: model.offset, ..Context::default() });
    let (exit, _) =
        tui::while_building(terminal, page, work).wrap_err("failed to use the terminal")?;
    Ok(match exit {
        screen::Exit::Chosen => Built::Up,
        screen::Exit::Back => Built::Back,
        _ => Built::Left,
    })
}

/// Passes on the progress until the build ends.
fn follow(
    first: String,
    rest: impl Iterator<Item = io::Result<String>>,
    said: Option<Receiver<String>>,
    tell: &mut dyn FnMut(u8, String),
) -> Result<(), String> {
    let lines = std::iter::once(first).chain(rest.map_while(Result::ok));
    for line in lines {
        match serde_json::from_str(&line) {
            Ok(Told::At { percent, doing }) => tell(percent, sanitize::words(&doing, 80)),
            Ok(Told::Up { .. }) => return Ok(()),
            Ok(Told::Failed { why }) => return Err(sanitize::text(&why)),
            Err(_) => {}
        }
    }
    let said: Vec<_> = said.map(|said| said.try_iter().collect()).unwrap_or_default();
    Err(format!("quorate stopped before the machines were ready.\n{}", said.join("\n")))
}

/// Collects standard error, at most 200 lines, to keep it off the screen.
fn overhear(stderr: impl Read + Send + 'static) -> io::Result<Receiver<String>> {
    let (lines, said) = channel();
    thread::Builder::new().name("stderr".to_owned()).spawn(move || {
        for line in BufReader::new(stderr).lines().map_while(Result::ok).take(200) {
            if lines.send(sanitize::line(line.as_bytes())).is_err() {
                return;
            }
        }
    })?;
    Ok(said)
}
