//! `quorate report -o` in a terminal, for a lab whose token has no name in it.

use std::fs;

use tempfile::TempDir;

use crate::shared::session::{Session, isolation::program};

const LOG: &str = include_str!("../fixtures/0.6/lab/state/runs/icc-etcd/20270101T191201Z.ndjson");
const QUESTION: &str = "Your name, for the report:";

fn lab() -> TempDir {
    let dir = TempDir::new().expect("a folder");
    let runs = dir.path().join("runs/icc-etcd");
    fs::create_dir_all(&runs).expect("a folder");
    fs::write(runs.join("20270101T191201Z.ndjson"), LOG).expect("written");
    dir
}

fn report(dir: &TempDir, flags: &[&str]) -> Session {
    let environment = [("QUORATE_STATE", dir.path()), ("cd", dir.path())];
    Session::start_with_env(&program(), &[&["report"], flags].concat(), (120, 24), &environment)
}

#[test]
fn the_name_is_asked_for_once_and_the_teacher_sees_it() {
    let dir = lab();
    let mut session = report(&dir, &["-o", "report.md"]);
    session.wait_for(QUESTION);
    session.press("a | b\r");
    session.wait_for("Try again");
    session.press("Zoë O'Neil\r");
    let (code, screen) = session.wait_for_exit();
    assert!(code == 0 && screen.contains("Still missing: Configure by hand;"), "{screen}");

    assert_eq!(report(&dir, &["-o", "report.md", "--force"]).wait_for_exit().0, 0);
    let (code, marks) = report(&dir, &["--verify", "report.md"]).wait_for_exit();
    assert!(code == 0 && marks.contains("Zoë O'Neil"), "{marks}");
}

#[test]
fn a_report_without_a_name_says_where_it_goes() {
    let dir = lab();
    let mut declined = report(&dir, &["-o", "declined.md"]);
    declined.wait_for(QUESTION);
    declined.press("\r");

    for mut session in [declined, report(&dir, &["-o", "unasked.md", "--yes"])] {
        let (code, screen) = session.wait_for_exit();
        assert!(code == 0 && screen.contains("into the row \"submitted by\""), "{screen}");
    }
}
