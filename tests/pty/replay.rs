//! Replays in a pty: of the demo, of a finished log, and of a log that is still being written.

use std::{fs, io::Write};

use crate::shared::session::{
    Session,
    isolation::{self, program},
};

const HEALTHY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/screens/healthy.ndjson");

fn quorate(arguments: &[&str]) -> Session {
    Session::start(&program(), arguments, (80, 24))
}

#[test]
fn the_demo_needs_nothing_and_goes_where_the_presenter_wants() {
    let mut session = quorate(&["demo"]);
    session.wait_for("REPLAY of");
    session.wait_for("only one side can write");
    // Playing on from the poster goes back to the run's beginning.
    session.wait_for("Which machines will run etcd?");
    session.press(" ");
    session.wait_for("paused");
    session.press("\x1b[F");
    session.wait_for("Your cluster is up.");
    session.wait_for("All five are up again.");
    session.press("\x1b[H");
    session.wait_for("From bare machines");
    // To the next chapters, and back.
    session.press("\x1b[6~\x1b[6~");
    session.wait_for("Used for");
    session.press("\x1b[5~");
    session.wait_for("Which machines will run etcd?");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

#[test]
fn a_paused_replay_writes_nothing() {
    let mut session = quorate(&["replay", HEALTHY]);
    session.wait_for("REPLAY of");
    session.press(" ");
    session.wait_for("paused");
    session.wait_for_silence();
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}

#[test]
fn it_plays_to_its_end_and_stops_at_chapters_if_asked() {
    let mut session = quorate(&["replay", HEALTHY, "--speed", "16"]);
    session.wait_for("Your cluster is up.");
    session.wait_for("The end.");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    let mut session = quorate(&["replay", HEALTHY, "--speed", "16", "--stops"]);
    session.wait_for("paused");
    assert!(!session.text().contains("The end."), "{}", session.text());
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}

/// A drill may follow the verdict, so following continues until the run ends. It then becomes a
/// normal replay.
#[test]
fn a_live_run_is_followed_past_its_verdict() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("run.ndjson");
    let log = include_str!("../fixtures/logs/v1-drill.ndjson");
    let lines: Vec<_> = log.split_inclusive('\n').collect();
    let judged = lines.iter().position(|line| line.contains(r#""is":"judged""#));
    let (before, after) = lines.split_at(judged.expect("a verdict"));
    let (first, more) = before.split_at(before.len() / 2);
    let (verdict, rest) = after.split_at(1);
    fs::write(&path, first.concat()).expect("a file");
    let mut file = fs::OpenOptions::new().append(true).open(&path).expect("a file");
    let mut append = |lines: &[&str]| file.write_all(lines.concat().as_bytes()).expect("a disk");
    let mut session = quorate(&["replay", "--follow", path.to_str().expect("a name")]);
    session.wait_for("a run in another terminal");
    session.wait_for("READ-ONLY");
    session.wait_for("running · 0:");
    assert!(!session.text().contains("Space"), "{}", session.text());
    append(more);
    append(verdict);
    session.wait_for(" HEALTHY ");
    session.wait_for("Your cluster is up.");
    session.wait_for("a run in another terminal");
    append(rest);
    session.wait_for("Space play");
    session.wait_for("REPLAY of");
    // The caption changes before the page does, so each step waits for the page.
    let drill_result = "None was lost.";
    session.wait_for(drill_result);
    session.press("\x1b[H");
    session.wait_for("quorate checks every machine");
    session.wait_until_gone(drill_result);
    session.press("\x1b[F");
    session.wait_for(drill_result);
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

/// A long log is shown while it is still loading. End must still jump to its last event.
#[test]
fn end_jumps_to_the_last_event_of_a_long_log() {
    let dir = tempfile::tempdir().expect("a directory");
    let path = dir.path().join("run.ndjson");
    let log = fs::read_to_string(HEALTHY).expect("a log");
    let lines: Vec<_> = log.split_inclusive('\n').collect();
    let output = lines.iter().position(|line| line.contains(r#""is":"output""#)).expect("output");
    let (before, after) = lines.split_at(output);
    let more = after[0].repeat(60_000);
    fs::write(&path, [&before.concat(), &more, &after.concat(), "cut o"].concat()).expect("a file");
    let mut session = quorate(&["replay", path.to_str().expect("a name")]);
    session.wait_for("Space pause");
    session.press("\x1b[F");
    session.wait_for("Your cluster is up.");
    session.wait_for("Skipped the last line");
    session.press("\x1b[H");
    session.wait_for("quorate checks every machine");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}

#[test]
fn following_a_run_that_has_ended_is_a_replay_of_it() {
    let mut session = quorate(&["replay", "--follow", HEALTHY]);
    session.wait_for("REPLAY of");
    session.wait_for("Space");
    session.press("\x1b[F");
    session.wait_for("Your cluster is up.");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}

#[test]
fn an_invalid_log_is_refused_with_a_message() {
    let mut session = quorate(&["replay", "/etc/passwd"]);
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 2);
    assert!(screen.contains("is not a run log"), "{screen}");
}

#[test]
fn plain_output_has_the_narrow_table_only_on_a_narrow_terminal() {
    let (program, words) = (&program(), ["replay", HEALTHY, "--plain"]);
    for (columns, heading) in [(80, "clients: the same addresses"), (120, "| IS LEARNER |")] {
        let (code, screen) = Session::start(program, &words, (columns, 40)).wait_for_exit();
        assert!(code == 0 && screen.contains(heading), "{screen}");
    }
    let state = tempfile::tempdir().expect("a directory");
    let piped = isolation::command(program, &state).args(words).output().expect("it starts");
    assert!(String::from_utf8_lossy(&piped.stdout).contains("| IS LEARNER |"));
}

#[test]
fn a_replay_stays_within_its_bounds() {
    let mut session = quorate(&["replay", HEALTHY, "--from=install", "--to=configure", "--stops"]);
    session.wait_for("✓ Preflight");
    session.press("\x1b[F");
    session.wait_for("The end.");
    session.wait_for("▸ Configure");
    assert!(!session.text().contains("Your cluster is up."), "{}", session.text());
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}
