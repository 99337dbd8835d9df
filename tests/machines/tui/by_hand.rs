//! Steps done by hand on practice machines: with hints and undo, in a small window, and in plain
//! mode.

use std::{
    fs,
    path::Path,
    time::{Duration, Instant},
};

use tempfile::TempDir;

use super::{
    checklist::{follow_checklist, is_over, shown_command, shown_step, type_next_command},
    guided::inspector,
    terminal::PAGE_DOWN,
};
use crate::{
    shared::session::{Session, TIMEOUT},
    support::{
        lab::{Lab, program},
        run::read_run_log,
        screen::{DOWN, ESC, LEFT, RIGHT},
    },
};

/// The timeout factor for a whole step on a busy computer.
pub(super) const STEP_TIMEOUT_FACTOR: u32 = 12;
pub(super) const F2: &str = "\x1bOQ";
pub(super) const F3: &str = "\x1bOR";
const STEPS: [&str; 5] = ["Certificates", "Install", "Configure", "Start", "Verify"];

/// Starts `up` in guided mode, and continues to the Certificates step.
pub(super) fn start_guided(lab: &Lab, state: &Path, size: (u16, u16)) -> Session {
    let program = &program();
    let state = state.display().to_string();
    let args = ["up", &lab.file()];
    let mut session = Session::start_with_env(program, &args, size, &[("QUORATE_STATE", &state)]);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.answer("▸ Next: Certificates", "\r");
    session
}

fn is_in_shell(session: &Session) -> bool {
    session.text().contains(" BY HAND ")
}

/// Lets quorate do the step before `next` on the remaining nodes, and waits at `next`.
pub(super) fn run_step(session: &mut Session, next: &str) {
    if !is_in_shell(session) {
        start_step(session);
        return open_next_step(session, next);
    }

    let done = STEPS.iter().position(|step| *step == next).expect("a step");
    hand_over(session, &format!("Do {} on all machines", STEPS[done - 1]));
    wait_for_step(session, next);
    let ticks = "✓".repeat(done);
    session.wait_until("the other nodes", STEP_TIMEOUT_FACTOR, |screen| {
        let mut tabs =
            screen.lines().nth(1).unwrap_or_default().split_whitespace().skip(1).step_by(2);
        if screen.contains("✓ Preflight") {
            !screen.contains("quorate does it")
        } else {
            tabs.all(|marks| marks.starts_with(&ticks))
        }
    });
}

/// Waits until the checklist is that of `step`.
#[track_caller]
pub(super) fn wait_for_step(session: &mut Session, step: &str) {
    session.wait_until(step, STEP_TIMEOUT_FACTOR, |screen| shown_step(screen) == Some(step));
}

/// Shows the shell on the node with this number, counted from one.
pub(super) fn switch_to(session: &mut Session, number: usize) {
    session.press(&format!("\x19{number}"));
    session.wait_longer(&format!("@icc-etcd-{number} "), STEP_TIMEOUT_FACTOR);
}

/// Starts the member on the machine with this number. Its command may keep waiting.
pub(super) fn start_member(session: &mut Session, number: usize) {
    switch_to(session, number);
    wait_for_prompt(session);
    session.press("systemctl daemon-reload; systemctl enable etcd; systemctl start etcd\r");
}

fn select_in_menu(session: &mut Session, label: &str) {
    session.press(F2);
    session.wait_for("Enter choose");
    session.wait_for(label);
    session.choose(DOWN, &format!("▸ {label}"));
}

pub(super) fn choose_in_menu(session: &mut Session, label: &str) {
    select_in_menu(session, label);
    session.press("\r");
    session.wait_until_gone("Enter choose");
}

/// Selects the choice that begins with `label` in the dialog behind an entry of the menu.
fn select_in_dialog(session: &mut Session, entry: &str, label: &str) {
    choose_in_menu(session, entry);
    session.wait_for("Cancel");
    session.choose(DOWN, &format!("▸ {label}"));
}

/// Gives the answer with this number to the question of the shell's step.
pub(super) fn predict_in_menu(session: &mut Session, number: &str) {
    session.wait_longer("PREDICT", STEP_TIMEOUT_FACTOR);
    session.press(F2);
    session.answer("▸ Make your prediction", "\r");
    session.answer("Cancel", number);
    session.wait_until_gone("Cancel");
    session.wait_until_gone("PREDICT");
}

/// Presses Enter after Verify by hand, and answers its question if that comes first.
pub(super) fn continue_after_verify(session: &mut Session) {
    session.wait_longer("All done. Press Enter", STEP_TIMEOUT_FACTOR);
    if session.text().contains("make your prediction") {
        session.press("\r");
        session.answer("Cancel", "1");
        session.wait_for("Press Enter to continue.");
    }
    session.press("\r");
}

pub(super) fn hand_over(session: &mut Session, work: &str) {
    select_in_dialog(session, "Let quorate take over", work);
    press_enter_and_confirm(session);
    session.wait_until_gone("What should quorate do?");
}

/// Takes the selected choice, even if it skips required work.
pub(super) fn press_enter_and_confirm(session: &mut Session) {
    let is_warning = |line: &str| {
        line.contains("This skips") || (line.contains('▸') && line.contains("skips required"))
    };
    let warns = |screen: &str| screen.lines().any(is_warning);
    let may_ask = warns(&session.text());
    session.press("\r");
    if may_ask {
        session.wait_until("the question, or the work", 1, |screen| !warns(screen));
        answer_if_shown(session, "Skip required work?", "y\r");
    }
}

fn answer_if_shown(session: &mut Session, question: &str, keys: &str) {
    if session.text().contains(question) {
        session.press(keys);
        session.wait_until_gone(question);
    }
}

pub(super) fn start_step(session: &mut Session) {
    select(session, "Let quorate do it");
    press_enter_and_confirm(session);
}

/// Moves the pointer of guided mode to the choice that begins with `label`.
pub(super) fn select(session: &mut Session, label: &str) {
    session.wait_longer(&format!(" {label}"), STEP_TIMEOUT_FACTOR);
    let screen = session.text();
    let is_before = screen.rfind(&format!(" {label}")) < screen.rfind('▸');
    session.choose(if is_before { LEFT } else { RIGHT }, &format!("▸ {label}"));
}

/// Gives the first answer to a question that is open.
pub(super) fn answer_if_asked(session: &mut Session) {
    if session.text().contains("Predict first") {
        session.answer("PREDICT", "1");
        session.wait_until_gone("Predict first");
    }
}

pub(super) fn open_next_step(session: &mut Session, next: &str) {
    session.wait_longer(&format!("▸ Next: {next}"), STEP_TIMEOUT_FACTOR);
    session.press("\r");
}

/// Waits for the last step, checks the result, and quits.
pub(super) fn finish_run(mut session: Session) {
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    assert!(session.text().contains(" HEALTHY  checked"), "{}", session.text());
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0, "{screen}");
    assert!(screen.contains("healthy: 5 of 5 members up"), "{screen}");
    session.assert_terminal_restored();
}

/// Opens the shell pane from the guided page.
pub(super) fn open_shell(session: &mut Session) {
    select(session, "Do it by hand");
    answer_if_asked(session);
    session.press("\r");
    session.wait_longer("root@icc-etcd-1:~#", STEP_TIMEOUT_FACTOR);
}

/// Waits until the shell reads input again. Earlier type-ahead may be discarded.
pub(super) fn wait_for_prompt(session: &mut Session) {
    let deadline = Instant::now() + TIMEOUT;
    while !session.text().contains("at-prompt") {
        assert!(Instant::now() < deadline, "no prompt on\n{}", session.text());
        // The quotes keep the echoed command from matching.
        session.press("clear; echo at-pro''mpt\r");
        let retry_at = Instant::now() + Duration::from_secs(1);
        while !session.text().contains("at-prompt") && Instant::now() < retry_at {
            session.read(Duration::from_millis(50));
        }
    }
}

/// Continues after the last checklist of a setup, or after that of a change.
pub(super) fn leave_shell(session: &mut Session) {
    session.press(F2);
    session.wait_until("the way on", 1, |screen| {
        screen.contains("Enter continue") || screen.contains(" Continue ")
    });
    if !session.text().contains("Enter continue") {
        session.choose(DOWN, "▸ Continue");
    }
    session.press("\r");
}

pub(crate) fn the_setup_of_one_node_is_done_by_typing_what_the_screen_shows(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = start_guided(lab, state.path(), (80, 24));
    open_shell(&mut session);
    session.wait_longer("mkdir -p /etc/etcd", STEP_TIMEOUT_FACTOR);
    use_hints_and_undo(&mut session);
    // Input at a password prompt must not be logged.
    session.press("stty -echo; echo go''on; read secret; stty echo\r");
    session.answer("goon", "hunter2-is-typed\r");
    wait_for_prompt(&mut session);
    assert_eq!(do_step(lab, &mut session).len(), 3, "the undo has left the directory");
    run_step(&mut session, "Install");
    assert_eq!(do_step(lab, &mut session).len(), 4);
    run_step(&mut session, "Configure");

    edit_starter_file(&mut session);
    assert!(do_step(lab, &mut session).contains(&"etcd.default is written".to_owned()));
    run_step(&mut session, "Start");
    let reached = do_step(lab, &mut session);
    assert!(reached.contains(&"etcd runs".to_owned()), "{reached:?}\n{}", session.text());
    run_step(&mut session, "Verify");
    assert_eq!(do_step(lab, &mut session), ["the cluster answers you"], "{}", session.text());
    leave_shell(&mut session);
    finish_run(session);
    let log = read_run_log(state.path());
    let node = "icc-etcd-1";
    for step in ["certificates", "install", "configure", "start"] {
        let by = |line: &&str| {
            line.contains(&format!(r#""step":"{step}""#))
                && line.contains(r#""is":"step_ended""#)
                && line.contains(node)
                && line.contains(r#""by":"person""#)
        };
        assert_eq!(log.lines().filter(by).count(), 1, "{step}");
    }
    assert_eq!(log.matches(r#""is":"hinted""#).count(), 2);
    assert_eq!(log.matches(r#""is":"step_undone""#).count(), 1);
    assert!(!log.contains("hunter2"), "what was typed is in the log");
    if let Ok(keep) = std::env::var("QUORATE_KEEP_LOG") {
        fs::write(keep, &log).expect("the log is kept");
    }
}

/// Presses F3 and Enter until the checklist is done, or etcd waits for the other members.
fn complete_with_f3(session: &mut Session) {
    while !is_over(&session.text()) {
        type_next_command(session);
    }
}

pub(super) fn copy_certificates_with_f3(session: &mut Session) {
    for _ in ["directory", "CA", "certificate", "key"] {
        type_next_command(session);
    }
    wait_for_step(session, "Install");
}

/// Runs the command that F3 types. A tick can come before the prompt, and until then F3 is refused.
pub(super) fn run_with_f3(session: &mut Session) {
    let deadline = Instant::now() + TIMEOUT * STEP_TIMEOUT_FACTOR;
    let has_typed = "Not typed: the line is not empty";
    while !session.text().contains(has_typed) && !is_over(&session.text()) {
        assert!(Instant::now() < deadline, "F3 types nothing on\n{}", session.text());
        session.press(F3);
        session.read(Duration::from_millis(200));
    }
    if session.text().contains(has_typed) {
        session.press("\r");
        session.wait_until_gone(has_typed);
    }
}

/// A whole lab: the setup by hand, then the faults, then the report.
pub(crate) fn f3_and_enter_complete_every_step_and_repair_every_fault(lab: &Lab) {
    lab.run_on("icc-etcd-1", "command -v nano && command -v vi && command -v less\n");
    let state = TempDir::new().expect("a folder");
    let mut session = start_guided(lab, state.path(), (80, 24));
    open_shell(&mut session);
    complete_with_f3(&mut session);
    run_step(&mut session, "Verify");
    complete_with_f3(&mut session);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
    leave_shell(&mut session);
    finish_run(session);
    super::faults::every_fault_is_repaired_and_reported(lab, state.path());
}

/// Uses both levels of help once, undoes the step, and inspects the checks.
fn use_hints_and_undo(session: &mut Session) {
    choose_in_menu(session, "Hint");
    session.answer("Hint: mkdir creates a directory", F2);
    session.answer("h do it for you", "h");
    wait_for_step(session, "Install");

    session.wait_longer("systemctl mask", STEP_TIMEOUT_FACTOR);
    session.press(&format!("{F2}u"));
    session.answer("This undoes Certificates on icc-etcd-1", "y\r");
    session.wait_longer("· ca.pem copied   install", STEP_TIMEOUT_FACTOR);

    session.press("v");
    session.wait_for("exit 0: yes");
    session.answer("| [ -d /etc/etcd ]", &DOWN.repeat(12));
    session.answer("exit 1: no", ESC);
    session.answer("h hint", F2);
    wait_for_prompt(session);
}

/// Follows the checklist of one step on icc-etcd-1. Returns the goals that were reached.
pub(super) fn do_step(lab: &Lab, session: &mut Session) -> Vec<String> {
    follow_checklist(session, "icc-etcd-1", &inspector(lab))
}

/// nano gets most of the window, and shows the blanks.
fn edit_starter_file(session: &mut Session) {
    // In a small window, the lesson leaves room only for the current item.
    session.wait_longer("chgrp etcd", STEP_TIMEOUT_FACTOR);
    session.press(&(shown_command(&session.text()).expect("a command").join("\r") + "\r"));
    session.wait_longer("etcd.default has __IP__ __NAME__ __STATE__", STEP_TIMEOUT_FACTOR);
    session.press("nano etcd.default\r");
    session.wait_for(r#"ETCD_NAME="__NAME__""#);
    session.answer("# STATE: new if all members start together", PAGE_DOWN);
    session.answer(r#"ETCD_INITIAL_CLUSTER_STATE="__STATE__""#, "\x18");
    session.wait_until_gone("GNU nano");
    wait_for_prompt(session);
}

/// Returns the index of the first row that contains `text`.
#[track_caller]
fn row(session: &Session, text: &str) -> usize {
    let shows = session.text();
    shows.lines().position(|line| line.contains(text)).unwrap_or_else(|| panic!("{text}:\n{shows}"))
}

pub(crate) fn in_a_small_window_and_in_lines_the_lesson_is_above_the_prompt(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = start_guided(lab, state.path(), (60, 16));
    open_shell(&mut session);
    session.wait_longer("mkdir -p", STEP_TIMEOUT_FACTOR);
    assert!(row(&session, "mkdir -p /etc/etcd") < row(&session, "root@icc-etcd-1:~#"));
    session.press("mkdir -p /etc/etcd; cp *.pem /etc/etcd/\r");
    session.wait_longer("etcd-1 ✓···", STEP_TIMEOUT_FACTOR);

    // Plain mode: first on a node that still needs the step, then on one that has finished it.
    let program = &program();
    for (node, title, tick) in [
        ("icc-etcd-2", "Step 2 of 6: Certificates, on icc-etcd-2", "✗ key copied, private"),
        ("icc-etcd-1", "Step 3 of 6: Install, on icc-etcd-1", "✗ etcd is installed"),
    ] {
        let args = ["shell", node, &lab.file(), "--plain"];
        let mut shell = Session::start(program, &args, (80, 24));
        shell.wait_longer(&format!("root@{node}:~#"), STEP_TIMEOUT_FACTOR);
        assert!(row(&shell, title) < row(&shell, tick));
        assert!(row(&shell, tick) < row(&shell, &format!("root@{node}:~#")));
        shell.press("exit\r");
        assert_eq!(shell.wait_for_exit().0, 0, "{}", shell.text());
    }
}
