//! In a faultless setup, no frame from Welcome to a minute after the member table looks like a fault.

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use super::by_hand::{open_next_step, start_step};
use crate::{
    shared::session::{Session, visible_text},
    support::{
        lab::{Lab, program},
        releases::{VERSION, releases},
        screen::{DOWN, ENTER, LEFT, RIGHT, UP},
        university::University,
        wizard::choose_local_release,
    },
};

/// Large enough for every panel.
const SIZE: (u16, u16) = (120, 40);
const ALARMING_TEXTS: [&str; 5] = ["✗", " ! ", "NO QUORUM", "NO WRITES", "DEGRADED"];
/// What the progress page shows of each way to install etcd.
const PACKAGE: [&str; 2] = ["$ apt-get install etcd-server etcd-client", "✓ etcd 3.4."];
const RELEASE: [&str; 2] = ["$ tar -xzf etcd-v3.6.", "✓ etcd 3.6."];

/// The red and yellow text of each row, and the words and symbols of a fault in any color.
fn alarms(terminal: &avt::Terminal) -> Vec<String> {
    let is_red_or_yellow = |cell: &&avt::Cell| {
        matches!(cell.pen().foreground(), Some(avt::Color::Indexed(167 | 136)))
            || matches!(cell.pen().background(), Some(avt::Color::Indexed(210 | 221)))
    };
    let mut alarms = Vec::new();
    for line in terminal.screen().visible_rows() {
        let colored: String =
            line.cells().iter().filter(is_red_or_yellow).map(avt::Cell::char).collect();
        let text = line.text();
        if ALARMING_TEXTS.iter().any(|alarm| text.contains(alarm)) {
            alarms.push(text);
        } else if !colored.trim().is_empty() {
            alarms.push(colored);
        }
    }
    alarms
}

fn watch_and_assert_calm(mut session: Session, installation: [&str; 2]) {
    session.wait_longer("Your cluster is up.", 18);
    let end = Instant::now() + Duration::from_mins(1);
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        session.read(left);
    }

    let frames = session.map_frames(|terminal| (alarms(terminal), visible_text(terminal)));
    let mut known = BTreeSet::new();
    let mut report = Vec::new();
    for (alarms, screen) in &frames {
        let new: Vec<_> = alarms.iter().filter(|alarm| known.insert(*alarm)).collect();
        if !new.is_empty() {
            report.push(format!("alarming: {new:?}\n{screen}"));
        }
    }
    assert!(report.is_empty(), "{}", report.concat());

    assert!(session.text().contains(" HEALTHY "), "{}", session.text());
    let screens = || frames.iter().map(|(_, screen)| screen.as_str());
    let installing: Vec<_> = screens().filter(|screen| screen.contains("▸ Install")).collect();
    let halfway = installing.get(installing.len() / 2).unwrap_or(&"");
    for text in installation {
        assert!(screens().any(|screen| screen.contains(text)), "no frame has {text}\n{halfway}");
    }

    // The search has to notice a color alone, written as the screen writes it.
    assert!(session.raw_text().contains("[38;5;28"), "nothing was green");
    session.screen.feed("\x1b[H\x1b[38;5;136myellow".chars());
    assert_eq!(alarms(&session.screen), ["yellow"]);
}

/// From Welcome to the review.
fn build_practice_machines(lab: &Lab, options: &[&str]) -> Session {
    let (dir, subnet) = (lab.dir().display().to_string(), lab.subnet());
    let arguments = ["practice", "--machines", "3", "--dir", &dir, "--subnet", &subnet];
    let mut session = Session::start(&program(), &[arguments.as_slice(), options].concat(), SIZE);

    let pages = [
        "Enter practice",
        "Build practice machines?",
        "continue without a name",
        "Ready. Press Enter",
    ];
    session.answer_each(&pages.map(|page| (page, ENTER)));
    session.wait_for("Enter guided");
    session
}

fn run_all_steps(session: &mut Session) {
    session.wait_for("Run all steps");
    session.pick(LEFT, "Run all steps");
}

fn confirm(session: &mut Session) {
    session.answer_each(&[("▸ Cancel", DOWN), ("▸ Change them", ENTER)]);
}

/// In guided mode, as a student does it.
pub(crate) fn practice_machines_with_debians_etcd(lab: &Lab) {
    let mut session = build_practice_machines(lab, &[]);
    session.press(ENTER);
    for step in ["Certificates", "Install", "Configure", "Start", "Verify"] {
        open_next_step(&mut session, step);
        start_step(&mut session);
    }
    watch_and_assert_calm(session, PACKAGE);
}

pub(crate) fn practice_machines_with_a_release(lab: &Lab) {
    let source = releases().join(format!("v{VERSION}")).display().to_string();
    let mut session = build_practice_machines(lab, &["--etcd", VERSION, "--etcd-source", &source]);
    run_all_steps(&mut session);
    watch_and_assert_calm(session, RELEASE);
}

/// For the lab, with new host keys, passwords for SSH and sudo, and the certificates on the nodes.
pub(crate) fn own_servers_with_debians_etcd(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], SIZE);
    university.walk_to_review(&mut session);
    run_all_steps(&mut session);
    confirm(&mut session);
    watch_and_assert_calm(session, PACKAGE);
}

/// For an application, with the same logins and a new CA.
pub(crate) fn own_servers_with_a_release(lab: &Lab) {
    let university = University::prepare(lab);
    let mut session = university.start(&[], SIZE);
    university.walk_to_certificates(&mut session);
    session.pick(RIGHT, "Create a new CA");

    session.wait_for("▸ The lab");
    session.choose(UP, "▸ Patroni");
    choose_local_release(&mut session);
    session.press(ENTER);

    run_all_steps(&mut session);
    confirm(&mut session);
    watch_and_assert_calm(session, RELEASE);
}
