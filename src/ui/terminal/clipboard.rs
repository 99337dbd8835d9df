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
        let place = try_in_turn(&programs(is_set, &text), |command| run(command, &text));
        // The send fails once the screen is closed.
        drop(messages.send(Msg::Copied(place)));
    })?;
    Ok(())
}

/// Stops at the first program that takes the text.
fn try_in_turn(programs: &[Program], run: impl Fn(&[&str]) -> io::Result<bool>) -> CopiedTo {
    let mut missing_package = None;
    for (command, place) in programs {
        match run(command) {
            Ok(true) => return *place,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                missing_package = missing_package.or_else(|| package(command));
            }
            Ok(false) | Err(_) => {}
        }
    }
    CopiedTo::TerminalOnly { missing_package }
}

/// The package of a program that a desktop may lack. Ubuntu's has neither of these.
fn package(command: &[&str]) -> Option<&'static str> {
    match *command.first()? {
        "wl-copy" => Some("wl-clipboard"),
        "xclip" => Some("xclip"),
        _ => None,
    }
}

/// The programs that can reach the user's clipboard, the best one first. Over SSH, only a forwarded
/// X display does: the others would fill the clipboard of the wrong computer.
fn programs(is_set: impl Fn(&str) -> bool, text: &str) -> Vec<Program> {
    let is_local = !is_set("SSH_CONNECTION");
    // clip.exe reads the console's code page, so it would garble other characters.
    let suits_windows = is_set("WSL_DISTRO_NAME") && text.is_ascii();
    let all: [(bool, Program); 6] = [
        (is_local, (&["pbcopy"], CopiedTo::Clipboard)),
        (is_local && suits_windows, (&["clip.exe"], CopiedTo::Clipboard)),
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
            let programs = programs(|name| variables.contains(&name), "text");
            programs.iter().map(|(command, _)| command[0]).collect::<Vec<_>>()
        };
        assert_eq!(names(&["WAYLAND_DISPLAY", "DISPLAY"]), ["pbcopy", "wl-copy", "xclip"]);
        assert_eq!(names(&["WSL_DISTRO_NAME"]), ["pbcopy", "clip.exe"]);
        assert_eq!(names(&["SSH_CONNECTION", "WAYLAND_DISPLAY"]), [""; 0]);
        assert_eq!(names(&["SSH_CONNECTION", "DISPLAY", "TMUX"]), ["xclip", "tmux", "tmux"]);
    }

    #[test]
    fn clip_exe_gets_only_ascii() {
        let copy = |text| {
            let programs = programs(|name| name == "WSL_DISTRO_NAME", text);
            try_in_turn(&programs, |command| Ok(command == ["clip.exe"]))
        };
        assert_eq!(copy("cd /home/joerg"), CopiedTo::Clipboard);
        assert_eq!(copy("cd /home/jörg"), CopiedTo::TerminalOnly { missing_package: None });
    }

    #[test]
    fn a_package_is_named_only_if_the_desktop_lacks_it() {
        let copy = |variables: &[&str], installed: &str, works: bool| {
            try_in_turn(&programs(|name| variables.contains(&name), "text"), |command| {
                if command[0] == installed {
                    Ok(works)
                } else {
                    Err(io::ErrorKind::NotFound.into())
                }
            })
        };
        let lacks = |missing_package| CopiedTo::TerminalOnly { missing_package };
        let wayland = ["WAYLAND_DISPLAY", "DISPLAY"];

        assert_eq!(copy(&wayland, "", true), lacks(Some("wl-clipboard")));
        assert_eq!(copy(&wayland, "xclip", true), CopiedTo::Clipboard);
        assert_eq!(copy(&["DISPLAY"], "", true), lacks(Some("xclip")));
        assert_eq!(copy(&["DISPLAY"], "xclip", false), lacks(None));
        assert_eq!(copy(&["SSH_CONNECTION", "WAYLAND_DISPLAY"], "", true), lacks(None));
    }

    #[test]
    fn only_a_program_that_exits_with_zero_has_copied() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("clipboard");
        assert!(run(&["tee", file.to_str().unwrap()], "etcdctl defrag").unwrap());
        assert_eq!(std::fs::read_to_string(file).unwrap(), "etcdctl defrag");

        assert!(!run(&["sh", "-c", "cat; exit 1"], "text").unwrap());
        assert!(!run(&["sleep", "600"], "text").unwrap());
        let missing = run(&["no-such-clipboard"], "text").unwrap_err();
        assert_eq!(missing.kind(), io::ErrorKind::NotFound);
    }
}
