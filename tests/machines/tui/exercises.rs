//! Does every exercise in `assets/course/exercises` as a student would, with only what the screen offers.
//! `quorate course test` runs each check before its solution and after it; see `course.rs`.

use std::path::Path;

use quorate::logic::training::{
    course::Course,
    exercise::{Exercise, Repair},
};

use super::by_hand::{F2, STEP_TIMEOUT_FACTOR, run_with_f3};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, program},
        screen::{DOWN, ESC, LEFT, RIGHT, UP},
    },
};

pub(super) fn cluster_in(dir: &std::path::Path) -> quorate::cluster::Cluster {
    let text = std::fs::read_to_string(dir.join("cluster.toml")).expect("the cluster file");
    quorate::cluster::Cluster::parse(&text, dir, None).expect("a cluster")
}

/// Opens the known cluster from Welcome.
pub(crate) fn open_known(mut session: Session) -> Session {
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session
}

/// Opens the cluster with its logs and reports in `state`.
pub(super) fn open_cluster(state: &Path) -> Session {
    let environment = [("QUORATE_STATE", state), ("cd", state)];
    open_known(Session::start_with_env(&program(), &[], (80, 24), &environment))
}

pub(crate) fn every_exercise_is_done_with_only_the_screen(lab: &Lab) {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    let open = || open_cluster(lab.state());
    let version = Some(lab.release().etcd());
    let offered: Vec<_> =
        Course::built_in().exercises.iter().filter(|e| e.works_with(true, version)).collect();
    do_all(&open, &offered);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}

/// Does the exercises that the page offers, which have to be `expected`, except the exam. After the first step of
/// each tutorial, and for each fault, quits and comes back.
pub(crate) fn do_all(open: &dyn Fn() -> Session, expected: &[&Exercise]) {
    let mut session = open();
    // The list also has five steps, the predictions and the drill.
    let total = expected.len() + 7;
    let before_exam: Vec<_> = expected.iter().filter(|exercise| !exercise.is_exam()).collect();
    for (done, exercise) in before_exam.iter().enumerate() {
        open_page(&mut session);
        session.wait_for(&format!(" {done} of {total} done"));
        select_entry(&mut session, &format!("▸ · {}", exercise.public_title()));
        session.wait_longer("Enter start", STEP_TIMEOUT_FACTOR);
        session.press("\r");
        if exercise.is_fault() {
            do_fault(&mut session, open, exercise);
        } else {
            do_tutorial(&mut session, open, exercise);
        }
    }
    reopen(&mut session, open);
    open_page(&mut session);
    session.wait_for(&format!(" {} of {total} done", before_exam.len()));
}

pub(super) fn open_page(session: &mut Session) {
    session.wait_longer(" Exercises ", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter exercises");
    session.press("\r");
    session.wait_for("╭ Exercises");
}

/// Moves the pointer until the page shows `text`. It begins on required work, which can be below.
pub(super) fn select_entry(session: &mut Session, text: &str) {
    session.choose(UP, "├ Certificates");
    session.choose(DOWN, text);
}

fn reopen(session: &mut Session, open: &dyn Fn() -> Session) {
    session.press("q");
    session.wait_for_exit();
    *session = open();
}

/// Waits for the shell's prompt, and returns its node.
pub(super) fn shell_node(session: &mut Session) -> String {
    session.wait_longer(":~#", STEP_TIMEOUT_FACTOR);
    let screen = session.text();
    let (_, rest) = screen.split_once("root@").expect("the shell's title");
    rest.split(' ').next().expect("a name").to_owned()
}

pub(super) fn leave_shell(session: &mut Session) {
    session.press(F2);
    session.answer("F2 shell", "\r");
    session.wait_until_gone("root@");
}

fn do_tutorial(session: &mut Session, open: &dyn Fn() -> Session, exercise: &Exercise) {
    let (node, total) = (shell_node(session), exercise.steps.len());
    for (index, step) in exercise.steps.iter().enumerate() {
        if index == 1 {
            leave_shell(session);
            reopen(session, open);
            open_page(session);
            session.answer(&format!("1 of {total} steps done"), "\r");
            assert_eq!(shell_node(session), node);
        }
        session.wait_longer(&format!("▸ {}", step.goal), STEP_TIMEOUT_FACTOR);
        run_with_f3(session);
        let next = if index + 1 < total { format!("step {} of", index + 2) } else { "done".into() };
        session.wait_longer(&format!("{} · {next}", exercise.title), STEP_TIMEOUT_FACTOR);
    }
    leave_shell(session);
    session.wait_longer("Enter start", STEP_TIMEOUT_FACTOR);
    session.press(ESC);
    session.wait_until_gone("╭ Exercises");
}

fn do_fault(session: &mut Session, open: &dyn Fn() -> Session, exercise: &Exercise) {
    session.wait_longer("Find out what is wrong", STEP_TIMEOUT_FACTOR);
    reopen(session, open);
    session.wait_longer("Find out what is wrong", STEP_TIMEOUT_FACTOR);
    session.answer("▸ Shell", "h");
    session.wait_for("Hint: On ");
    let hint = session.text();
    session.press("s");
    let node = shell_node(session);
    assert!(hint.contains(&format!("Hint: On {node},")), "the shell is on {node}:\n{hint}");
    leave_shell(session);
    session.press("h");
    session.wait_for("Answer: ");
    if exercise.steps.iter().all(|step| step.command.is_some()) {
        for _ in 0..exercise.node_count() {
            repair_by_hand(session, exercise);
        }
        session.wait_longer("Repaired by hand after", STEP_TIMEOUT_FACTOR);
    } else {
        repair_by_quorate(session, exercise);
    }
}

/// Opens the shell, and runs what F3 types for each step.
pub(super) fn repair_by_hand(session: &mut Session, fault: &Exercise) {
    session.press("s");
    shell_node(session);
    // systemd keeps restarting a failed etcd, so this step can pass as soon as the cause is gone.
    let restart = fault.steps.iter().position(|step| step.goal == "etcd is running");
    for (index, step) in fault.steps.iter().enumerate() {
        let (open, done) = (format!("✗ {}", step.goal), format!("✓ {}", step.goal));
        let may_be_done = index > 0 && restart == Some(index);
        session.wait_until(&open, STEP_TIMEOUT_FACTOR, |screen| {
            screen.contains(&open) || may_be_done && screen.contains(&done)
        });
        if !session.text().contains(&done) {
            run_with_f3(session);
        }
        session.wait_longer(&done, STEP_TIMEOUT_FACTOR);
    }
    session.wait_until("the end", STEP_TIMEOUT_FACTOR, |screen| {
        screen.contains("All done.") || screen.contains("Done here.")
    });
    leave_shell(session);
}

pub(super) fn repair_by_quorate(session: &mut Session, fault: &Exercise) {
    let is_restore = fault.repair() == Some(Repair::Restore);
    session.choose(RIGHT, if is_restore { "▸ Backups" } else { "▸ Repair" });
    session.press("\r");
    if is_restore {
        session.wait_longer("on this computer.", STEP_TIMEOUT_FACTOR);
        session.wait_for("▸ Restore");
        assert!(session.text().contains(" NO QUORUM "), "{}", session.text());
        session.choose(DOWN, "Enter rehearse or restore");
        session.press(&format!("\r{DOWN}\r"));
        session.wait_longer("The backup restores", STEP_TIMEOUT_FACTOR);
        session.press(&format!("\r{DOWN}{DOWN}\r"));
        session.wait_longer("all members at once", STEP_TIMEOUT_FACTOR);
        session.choose(LEFT, "Enter run all");
        session.press("\r");
        session.answer("To confirm, type practice", "practice\r");
    } else {
        session.wait_longer("Guided, step by step", STEP_TIMEOUT_FACTOR);
        session.choose(LEFT, "Enter run all");
        session.press("\r");
    }
    session.wait_longer("Repaired by quorate after", STEP_TIMEOUT_FACTOR);
}

pub(crate) fn a_tutorial_that_is_given_up_leaves_the_cluster_as_it_was(lab: &Lab) {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    let mut session = open_cluster(lab.state());
    let tutorial = Course::built_in().exercise("member").expect("an exercise");
    open_page(&mut session);
    session.choose(DOWN, &format!("▸ · {}", tutorial.title));
    session.press("\r");
    let node = shell_node(&mut session);
    for step in &tutorial.steps[..3] {
        session.wait_longer(&format!("▸ {}", step.goal), STEP_TIMEOUT_FACTOR);
        run_with_f3(&mut session);
    }
    session.wait_longer("step 4 of", STEP_TIMEOUT_FACTOR);
    session.wait_longer(" DEGRADED ", STEP_TIMEOUT_FACTOR);
    leave_shell(&mut session);
    session.press("u");
    session.wait_longer("Given up after", STEP_TIMEOUT_FACTOR);
    session.wait_for(" 0 of ");
    assert_eq!(lab.run_on(&node, "etcdctl member list | wc -l\n"), "3");
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}
