//! Tests of casts in third-party players: the `avt` emulator, and Debian's asciinema in a pty.

use std::{path::Path, time::Duration};

use quorate::ui::export::frames::{RenderOptions, render_frames};

use super::{HEALTHY, NO_PACKAGES, events, exported, last_screen, read, rows};
use crate::shared::session::Session;

fn lines(screen: &avt::Terminal) -> Vec<String> {
    let lines = screen.screen().visible_rows();
    lines.map(|line| line.text().trim_end().to_owned()).collect()
}

/// Returns the screen after each output event of a cast.
pub(crate) fn screens(cast: &str) -> Vec<Vec<String>> {
    let mut screen = avt::Terminal::new(80, 24).expect("a screen");
    let mut all = Vec::new();
    for line in cast.lines().skip(1) {
        let event: serde_json::Value = serde_json::from_str(line).expect("an event");
        if event[1] == "o" {
            screen.feed(event[2].as_str().expect("a text"));
            all.push(lines(&screen));
        }
    }
    all
}

/// An independent emulator must show exactly the frames that quorate drew.
#[test]
fn a_cast_reproduces_every_frame() {
    for log in [HEALTHY, NO_PACKAGES] {
        let (_dir, cast) = exported(log, "a.cast", &[]);
        let mut ours = Vec::new();
        let events = events(log);
        let chapters = super::chapters(&events);
        let Ok(()) = render_frames(&events, &chapters, &RenderOptions::default(), |shot| {
            ours.push(rows(shot.buffer));
            Ok::<(), std::convert::Infallible>(())
        });
        // A chapter that does not change the screen has no output event.
        ours.dedup();
        let mut theirs = screens(&read(&cast));
        theirs.dedup();
        assert!(ours.len() > 30, "{}", ours.len());
        assert_eq!(ours, theirs, "{log}");
    }
}

#[test]
fn a_cast_is_what_the_format_says() {
    let unheld =
        ["preflight", "ready", "certificates", "install", "configure", "start", "verify", "end"];
    let (_file, unheld) = super::cutting::captions(
        &unheld.map(|key| format!("[[chapter]]\nat = '{key}'\n")).concat(),
    );
    let (_dir, cast) = exported(HEALTHY, "a.cast", &["--idle", "0.5", &unheld]);
    let cast = read(&cast);
    let header: serde_json::Value =
        serde_json::from_str(cast.lines().next().expect("a header")).expect("a header");
    assert_eq!(
        (&header["version"], &header["width"], &header["height"]),
        (&2.into(), &80.into(), &24.into())
    );
    assert_eq!(header["timestamp"], 1_795_348_980);
    let (mut last, mut marks) = (0.0, Vec::new());
    for line in cast.lines().skip(1) {
        let event: serde_json::Value = serde_json::from_str(line).expect("an event");
        let at = event[0].as_f64().expect("a time");
        // A chapter keeps its last millisecond, even after a gap.
        assert!(at >= last && at - last <= 0.5015, "{line}");
        last = at;
        if event[1] == "m" {
            marks.push(event[2].as_str().expect("a title").to_owned());
        }
    }
    assert_eq!(marks.first().map(String::as_str), Some("Preflight"));
    assert_eq!(marks.last().map(String::as_str), Some("Result"));
    assert!(marks.iter().any(|m| m == "Start"), "{marks:?}");
}

/// Runs a command in an 80×24 pty, and returns its raw output.
fn run_in_pty(args: &[&str]) -> Vec<u8> {
    let environment = [("LC_ALL", "C.UTF-8"), ("ASCIINEMA_CONFIG_HOME", "/nonexistent")];
    let mut session =
        Session::start_with_env(Path::new(args[0]), &args[1..], (80, 24), &environment);
    session.timeout = Duration::from_mins(2);
    assert_eq!(session.wait_for_exit().0, 0, "{args:?}: {}", session.raw_text());
    // Returns early once the pty is closed.
    session.wait_for_silence();
    session.raw.clone()
}

/// Compares the last screen, but not the cursor position.
#[test]
#[ignore = "needs asciinema: run scripts/test --all"]
fn debians_asciinema_plays_it_to_the_end() {
    let (_dir, cast) = exported(HEALTHY, "a.cast", &[]);
    let name = cast.to_str().expect("a name");
    assert!(Path::new("/usr/bin/asciinema").exists(), "install asciinema");
    let written = run_in_pty(&["/usr/bin/asciinema", "play", "-s", "1000", name]);
    let mut screen = avt::Terminal::new(80, 24).expect("a screen");
    screen.feed(String::from_utf8_lossy(&written).as_ref());
    assert_eq!(lines(&screen), last_screen(HEALTHY));
}
