//! The mouse, as xterm reports it.

use crate::shared::session::{Session, isolation::program};

const F5: &str = "\x1b[15~";

fn replay(environment: &[(&str, &str)]) -> Session {
    let log = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/screens/healthy.ndjson");
    let mut session = Session::start_with_env(
        &program(),
        &["replay", log, "--speed", "16"],
        (80, 24),
        environment,
    );
    // The bar can reach its end before the page does, and a click on an outdated page is ignored.
    session.wait_for("Your cluster is up.");
    session.wait_for("The end.");
    session
}

fn click(session: &mut Session, label: &str) {
    session.wait_for(label);
    let place = |(row, line): (usize, &str)| {
        Some(format!("{};{row}", line.split_once(label)?.0.chars().count() + 1))
    };
    let place = (1..).zip(session.text().lines()).find_map(place).expect("the label");
    session.press(&format!("\x1b[<0;{place}M\x1b[<0;{place}m"));
}

#[test]
fn clicks_and_the_wheel_drive_a_replay() {
    let mut session = replay(&[]);
    // The longest chapter.
    click(&mut session, &"━".repeat(7));
    session.wait_for("▸ Install");
    click(&mut session, "icc-etcd-3");
    session.wait_for("▸ icc-etcd-3");
    session.press("\x1b[<65;1;1M");
    session.wait_for("▸ icc-etcd-4");
    click(&mut session, "q quit");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

#[test]
fn in_gnu_screen_the_mouse_starts_off_so_that_esc_arrives() {
    assert!(!replay(&[("STY", "1.pts")]).raw_text().contains("?1000"));
}

#[test]
fn a_variable_and_a_key_turn_the_mouse_off() {
    let mut session = replay(&[("QUORATE_NO_MOUSE", "1")]);
    assert!(!session.raw_text().contains("?1000"));
    for report in ["?1000h", "?1000l"] {
        session.press(F5);
        session.wait_for_raw(report, 1);
    }
    session.wait_for("The mouse now selects and pastes text.");
}

#[test]
fn promise_10_keys_work_after_a_position_that_is_out_of_range() {
    let mut session = replay(&[]);
    session.press("\x1b[<0;0;0M\x1b[<32;65535;65535M\x1b[<0;0;0m\x1b[M \0\0");
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
}
