//! Puts text on the clipboard. Most terminals ignore the escape sequence for that (OSC 52), so the
//! text also goes to the desktop's own program, which tells whether it has worked.

use std::{
    env,
    io::{self, Write},
    process::{Child, Command, Stdio},
    sync::mpsc::SyncSender,
    thread,
    time::{Duration, Instant},
};

use crossterm::{clipboard::CopyToClipboard, execute};

use crate::ui::screen::{Msg, frame::CopiedTo};

/// xclip waits forever for a display that is gone, as after an SSH session with X forwarding.
const TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A command that reads the text from its standard input.
type Program = (&'static [&'static str], CopiedTo);

pub(super) fn copy(text: String, messages: &SyncSender<Msg>) -> io::Result<()> {
    execute!(io::stdout(), CopyToClipboard::to_clipboard_from(&text))?;

    let messages = messages.clone();
    thread::Builder::new().name("clipboard".to_owned()).spawn(move || {
        let is_set = |name: &str| env::var_os(name).is_some_and(|value| !value.is_empty());
        let mut programs = programs(is_set).into_iter();
        let taken = programs.find(|(command, _)| run(command, &text).unwrap_or(false));
        // The send fails once the screen is closed.
        drop(messages.send(Msg::Copied(taken.map_or(CopiedTo::TerminalOnly, |(_, place)| place))));
    })?;
    Ok(())
}

/// The programs that can reach the user's clipboard, the best one first. Over SSH, only a forwarded
/// X display does: the others would fill the clipboard of the wrong computer.
fn programs(is_set: impl Fn(&str) -> bool) -> Vec<Program> {
    let is_local = !is_set("SSH_CONNECTION");
    let all: [(bool, Program); 6] = [
        (is_local, (&["pbcopy"], CopiedTo::Clipboard)),
        (is_local && is_set("WSL_DISTRO_NAME"), (&["clip.exe"], CopiedTo::Clipboard)),
        (is_local && is_set("WAYLAND_DISPLAY"), (&["wl-copy"], CopiedTo::Clipboard)),
        (is_set("DISPLAY"), (&["xclip", "-selection", "clipboard"], CopiedTo::Clipboard)),
        // Since tmux 3.2, `-w` passes the text on to the terminal.
        (is_set("TMUX"), (&["tmux", "load-buffer", "-w", "-"], CopiedTo::Tmux)),
        (is_set("TMUX"), (&["tmux", "load-buffer", "-"], CopiedTo::Tmux)),
    ];
    all.into_iter().filter_map(|(is_usable, program)| is_usable.then_some(program)).collect()
}

/// Whether the command has taken the text.
fn run(command: &[&str], text: &str) -> io::Result<bool> {
    let Some((program, arguments)) = command.split_first() else { return Ok(false) };
    let mut child = Command::new(program)
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;

    let written = child.stdin.take().map(|mut input| input.write_all(text.as_bytes()));
    Ok(succeeds_in_time(&mut child)? && matches!(written, Some(Ok(()))))
}

fn succeeds_in_time(child: &mut Child) -> io::Result<bool> {
    let deadline = Instant::now() + TIMEOUT;
    while Instant::now() < deadline {
        if let Some(status) = child.try_wait()? {
            return Ok(status.success());
        }
        thread::sleep(POLL_INTERVAL);
    }
    child.kill()?;
    child.wait()?;
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_program_that_reaches_the_users_clipboard_is_tried() {
        let names = |variables: &[&str]| {
            let programs = programs(|name| variables.contains(&name));
            programs.iter().map(|(command, _)| command[0]).collect::<Vec<_>>()
        };
        assert_eq!(names(&["WAYLAND_DISPLAY", "DISPLAY"]), ["pbcopy", "wl-copy", "xclip"]);
        assert_eq!(names(&["WSL_DISTRO_NAME"]), ["pbcopy", "clip.exe"]);
        assert_eq!(names(&["SSH_CONNECTION", "WAYLAND_DISPLAY"]), [""; 0]);
        assert_eq!(names(&["SSH_CONNECTION", "DISPLAY", "TMUX"]), ["xclip", "tmux", "tmux"]);
    }

    #[test]
    fn only_a_program_that_exits_with_zero_has_copied() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("clipboard");
        assert!(run(&["tee", file.to_str().unwrap()], "etcdctl defrag").unwrap());
        assert_eq!(std::fs::read_to_string(file).unwrap(), "etcdctl defrag");

        assert!(!run(&["sh", "-c", "cat; exit 1"], "text").unwrap());
        assert!(!run(&["sleep", "600"], "text").unwrap());
        assert!(run(&["no-such-clipboard"], "text").is_err());
    }
}
