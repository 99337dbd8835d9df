//! Tests of the screen in a real pty. However the program exits, it must restore the terminal.

mod delete;
mod hostile;
mod mouse;
mod replay;
mod report;
mod welcome;
mod wizard;

#[path = "../shared"]
mod shared {
    #[expect(dead_code, reason = "each test program uses a part of the driver")]
    pub(crate) mod session;
}

use std::{
    path::PathBuf,
    process::Command,
    sync::OnceLock,
    time::{Duration, Instant},
};

use rustix::process::Signal;
use shared::session::{MIN_WAIT, Session, isolation};

/// Returns the path of an example program. Builds the examples on first use.
fn program(name: &str) -> PathBuf {
    static BUILT: OnceLock<()> = OnceLock::new();
    BUILT.get_or_init(|| {
        let args = ["build", "--locked", "--example=screen", "--example=wizard"];
        let built = Command::new(env!("CARGO")).args(args).status();
        assert!(built.expect("cargo starts").success(), "the examples must build");
    });
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).with_file_name("debug/examples").join(name)
}

fn open(log: &str, mode: &str) -> Session {
    let log = format!("{}/tests/fixtures/screens/{log}", env!("CARGO_MANIFEST_DIR"));
    Session::start(&program("screen"), &[&log, mode], (80, 24))
}

/// Opens a run that stays in its first step, however long the test takes to press its keys.
fn open_endless_run() -> Session {
    let lines = include_str!("../fixtures/screens/healthy.ndjson").split_inclusive('\n');
    let first_step = lines.clone().take_while(|line| !line.contains(r#""is":"step_ended""#));
    let log = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&log, first_step.chain(lines.rev().take(1)).collect::<String>())
        .expect("written");

    let arguments = [log.path().to_str().expect("a name"), "hold"];
    let mut session = Session::start(&program("screen"), &arguments, (80, 24));
    session.wait_for("l log");
    session
}

#[test]
fn at_its_end_the_result_stays_in_the_terminal() {
    let mut session = open("agrees.ndjson", "");
    session.wait_for("members are up");
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("icc-etcd is up: 5 of 5"), "{screen}");
    let row = "e8acf7e7279fec40  started  icc-etcd-1  https://198.18.30.32:2380  false";
    assert!(screen.lines().any(|line| line.trim() == row), "no row wraps: {screen}");
    session.assert_terminal_restored();
}

#[test]
fn q_asks_stops_and_then_leaves() {
    let mut session = open_endless_run();
    session.press("q");
    session.wait_for("Stop?");
    session.press("\x1b[B\r");
    session.wait_for("You stopped the run");
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("Check of icc-etcd ended after"), "{screen}");
    session.assert_terminal_restored();
}

#[test]
fn ctrl_c_twice_stops() {
    let mut session = open_endless_run();
    session.press("\x03");
    session.wait_for("Stop?");
    session.press("\x03");
    session.wait_for("You stopped the run");
    session.press("\x03");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

#[test]
fn promise_10_a_panic_while_drawing_gives_the_terminal_back_and_is_reported() {
    let mut session = open("foreign-data.ndjson", "draw");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 101);
    assert!(screen.contains("as the test asked: draw"), "{screen}");
    session.assert_terminal_restored();
}

#[test]
fn promise_10_a_panic_in_a_worker_leaves_the_screen_alone() {
    let mut session = open("foreign-data.ndjson", "worker");
    session.wait_for("icc-etcd-2 holds the data of another cluster");
    assert!(!session.raw_text().contains("as the test asked"), "{}", session.raw_text());
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

#[test]
fn promise_10_sigterm_and_sighup_end_it() {
    for signal in [Signal::TERM, Signal::HUP] {
        let mut session = open_endless_run();
        session.signal(signal);
        assert_eq!(session.wait_for_exit().0, 1);
        session.assert_terminal_restored();
    }
}

#[test]
fn promise_10_a_closed_terminal_ends_it() {
    open_endless_run().close();
}

#[test]
fn ctrl_z_gives_the_terminal_back_and_fg_takes_it_again() {
    let mut session = open_endless_run();
    session.press("\x1a");
    session.wait_for_raw("?1049l", 1);
    let stat = format!("/proc/{}/stat", session.pid.as_raw_nonzero());
    let deadline = Instant::now() + MIN_WAIT;
    // The process state follows the name. T means stopped.
    while !std::fs::read_to_string(&stat).expect("it lives").contains(") T ") {
        assert!(Instant::now() < deadline, "it does not stop");
        session.read(Duration::from_millis(10));
    }
    session.assert_terminal_restored();
    session.signal(Signal::CONT);
    session.wait_for_raw("?1049h", 2);
    session.wait_for_raw("?1000h", 2);
    session.wait_for("l log");
    session.press("\x03\x03");
    session.wait_for("You stopped the run");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

/// Nothing moves on the result page, so nothing is written.
#[test]
fn an_idle_screen_writes_nothing() {
    let mut session = open("agrees.ndjson", "");
    session.wait_for("members are up");
    session.wait_for_silence();
}

/// Pastes the lab's member list, corrects its typo with Enter, and cancels an edit.
#[test]
fn the_wizard_makes_a_cluster_file() {
    let mut session = Session::start(&program("wizard"), &[], (80, 24));
    session.wait_for("Practice on this computer: what you need");
    session.press("\x1b[B\r");
    session.wait_for("Which machines will run etcd?");
    let list = "a=https://198.18.30.32:2380,b=https://198.18.30.33:2380,c=https://198.18.30.342380";
    session.press(&format!("\x1b[200~{list}\x1b[201~"));
    session.wait_for("Enter correct");
    session.press("\r");
    session.wait_for("✗ no answer within 10 s");
    session.wait_for("c      198.18.30.34   ✓");
    session.press("\r");
    wizard::continue_without_machines(&mut session);
    session.wait_for("▸ Create a new CA");
    session.press("\r");
    session.wait_for("What is the cluster for?");
    session.press("\t\t\r\r\rxyz");
    session.wait_for("xyz ");
    // Send Esc by itself. Followed by more bytes, it would be parsed as Alt plus a key.
    session.press("\x1b");
    session.wait_for("token      xyz");
    session.press("\r");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("address = \"198.18.30.34\""), "{screen}");
    session.assert_terminal_restored();
}

/// A paste or a held key can deliver more bytes than one read returns.
#[test]
fn a_burst_of_keys_is_handled_completely() {
    let mut session = open_endless_run();
    session.press(&("\x1b[B".repeat(700) + "q"));
    session.wait_for("Stop?");
    session.press("\x03");
    session.wait_for("You stopped the run");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}

/// The demo needs no root, network or machines. It pauses on the result, and then writes nothing.
#[test]
fn the_demo_plays_to_its_result() {
    let program = &isolation::program();
    let mut session = Session::start(program, &["demo", "--speed", "16"], (80, 24));
    session.wait_for("REPLAY of");
    session.wait_for("Your cluster is up");
    session.wait_for("paused");
    session.wait_for_silence();
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}
