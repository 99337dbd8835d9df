//! Guided mode follows the plan: a rejoin and a restore, by quorate and by hand.

use quorate::logic::training::course::Course;
use serde_json::Value;

use super::{
    by_hand::{F2, STEP_TIMEOUT_FACTOR, leave_shell, open_shell, run_step, start_guided},
    checklist::{ETCDCTL, Inspect, follow_checklist, type_next_command},
    exercises::shell_node,
    faults::break_with,
};
use crate::{
    shared::session::Session,
    support::{lab::Lab, run::RunOutput, screen::RIGHT},
};

const FIRST: &str = "icc-etcd-1";
const LOST: &str = "icc-etcd-3";
pub(crate) const LOSE_DATA: &str = "systemctl stop etcd; rm -r /var/lib/etcd/member\n";

pub(super) fn open(lab: &Lab, args: &[&str]) -> Session {
    Session::open(lab, args, (80, 24))
}

pub(super) fn choose_guided(session: &mut Session) {
    session.wait_longer("Guided, step by step", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter guided");
    session.press("\r");

    // On the user's own machines, guided mode asks first.
    session.wait_until("the next page", 1, |screen| !screen.contains("Enter guided"));
    if session.text().contains("Change these machines now?") {
        session.press("y\r");
    }
}

/// Waits until the run pauses with this choice in its menu, and takes it.
pub(super) fn take(session: &mut Session, choice: &str) {
    session.wait_until(choice, STEP_TIMEOUT_FACTOR, |screen| {
        let menu = screen.lines().rev().nth(2).unwrap_or_default();
        // Only the last choice can be out of sight.
        let is_hidden = choice == "Run all remaining steps" && menu.contains("  More");
        screen.contains("←→ choose") && (menu.contains(&format!(" {choice}")) || is_hidden)
    });
    session.choose(RIGHT, &format!("▸ {choice}"));
    session.press("\r");
}

pub(super) fn wait_for_step(session: &mut Session, step: &str) {
    let hints =
        ["Nothing happens until", "Opens a shell"].map(|hint| format!("Step {step}. {hint}"));
    session.wait_until(step, STEP_TIMEOUT_FACTOR, |screen| {
        hints.iter().any(|hint| screen.contains(hint))
    });
}

/// Waits until a guided setup pauses before this step.
pub(super) fn wait_for_lesson(session: &mut Session, step: &str) {
    let breadcrumb = format!("─ ▸ {step} ");
    session.wait_until(step, STEP_TIMEOUT_FACTOR, |screen| {
        screen.contains(&breadcrumb) && screen.contains("Let quorate do it")
    });
}

pub(super) fn verify(session: &mut Session) {
    take(session, "Verify the cluster");
    session.wait_longer(" HEALTHY  checked", STEP_TIMEOUT_FACTOR);
    session.wait_longer("q quit", STEP_TIMEOUT_FACTOR);
}

/// The member list without IDs and URLs, and the state of each node: its etcd's process and settings.
fn observe(lab: &Lab) -> (Vec<String>, Vec<String>) {
    let list = lab.run_on(FIRST, &format!("{ETCDCTL}ctl member list | cut -d, -f2,3,6 | sort\n"));
    let nodes = lab
        .run_on_all("systemctl show etcd -p MainPID; cat /etc/default/etcd /etc/etcd/* | cksum\n");
    (list.lines().map(|line| line.trim().to_owned()).collect(), nodes.into_values().collect())
}

pub(crate) fn each_enter_of_a_guided_repair_changes_only_what_its_label_names(lab: &Lab) {
    lab.run_on(LOST, LOSE_DATA);
    let (list, nodes) = observe(lab);
    let mut session = open(lab, &["up", &lab.file()]);
    choose_guided(&mut session);
    wait_for_step(&mut session, "1 of 4");
    session.answer("must not return under its old ID", "w");
    session.answer("forgotten which votes it cast", "w");
    assert_eq!(observe(lab), (list.clone(), nodes.clone()));

    take(&mut session, "Remove icc-etcd-3's old entry");
    wait_for_step(&mut session, "2 of 4");
    let others = || list.iter().take(2).cloned();
    assert_eq!(observe(lab), (others().collect(), nodes.clone()));

    // The terminal closes, and the next visit continues at the same step.
    session.close();
    assert_eq!(observe(lab), (others().collect(), nodes.clone()));
    let mut session = open(lab, &["up", &lab.file()]);
    choose_guided(&mut session);
    take(&mut session, "Add icc-etcd-3 as a learner");
    wait_for_step(&mut session, "2 of 3");
    let (with_learner, started) = observe(lab);
    let learner = "started, icc-etcd-3, true".to_owned();
    assert_eq!(with_learner, others().chain([learner]).collect::<Vec<_>>());
    assert_eq!(started[..2], nodes[..2]);

    take(&mut session, "Promote icc-etcd-3 to a voting member");
    wait_for_step(&mut session, "3 of 3");
    assert_eq!(observe(lab), (list.clone(), started.clone()));
    verify(&mut session);
    assert_eq!(observe(lab), (list, started));
}

pub(crate) fn a_guided_restart_takes_one_member_and_checks_the_next_after_the_wait(lab: &Lab) {
    let processes = || lab.run_on_all("systemctl show etcd -p MainPID\n");
    let next_member = |session: &Session| {
        let screen = session.text();
        let is_next = |node: &&str| screen.contains(&format!(" ▸ Restart {node} "));
        lab.nodes().into_iter().find(is_next).unwrap_or_else(|| panic!("no restart on\n{screen}"))
    };
    let before = processes();
    let mut session = open(lab, &["restart", &lab.file()]);
    choose_guided(&mut session);
    wait_for_step(&mut session, "1 of 4");
    let first = next_member(&session);
    session.press("\r");
    wait_for_step(&mut session, "2 of 4");
    let after = processes();
    let restarted: Vec<_> =
        lab.nodes().into_iter().filter(|node| before[node] != after[node]).collect();
    assert_eq!(restarted, [first]);

    let second = next_member(&session);
    lab.run_on(first, "systemctl stop etcd\n");
    session.wait_longer("2 of 3 members up.", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("q quit", STEP_TIMEOUT_FACTOR);
    assert_eq!(processes()[second], before[second], "{}", session.text());
}

/// Follows the checklist on `node`, expects these goals to be reached, and leaves the shell.
fn do_by_hand(session: &mut Session, node: &str, inspect: Inspect<'_>, goals: &[&str]) {
    session.wait_longer(&format!("root@{node}:~#"), STEP_TIMEOUT_FACTOR);
    let reached = follow_checklist(session, node, inspect);
    assert!(reached.iter().take(goals.len()).eq(goals), "{reached:?}\n{}", session.text());
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    follow_checklist(session, node, inspect);
    leave_shell(session);
}

/// Starts at the review of the plan for icc-etcd-3, which has lost its data.
pub(crate) fn rejoin_by_hand(session: &mut Session, inspect: Inspect<'_>) {
    choose_guided(session);
    take(session, "Do it by hand");
    do_by_hand(session, FIRST, inspect, &["old entry removed"]);
    wait_for_step(session, "2 of 4");
    take(session, "Do it by hand");
    do_by_hand(session, FIRST, inspect, &["in the member list"]);
    session.wait_longer("On icc-etcd-3: Write /etc/default/etcd.", STEP_TIMEOUT_FACTOR);
    take(session, "Do it by hand on icc-etcd-3");
    do_by_hand(session, LOST, inspect, &["etcd.default is written", "the settings are right"]);
    session.wait_longer("On icc-etcd-3: Start etcd", STEP_TIMEOUT_FACTOR);
    take(session, "Do it by hand on icc-etcd-3");
    do_by_hand(session, LOST, inspect, &["etcd runs"]);
    wait_for_step(session, "3 of 4");
    take(session, "Do it by hand");
    do_by_hand(session, FIRST, inspect, &["has a vote"]);
    verify(session);
}

/// Starts at the review of a restore. The snapshot has `kept-value`, and not `lost-value`.
pub(crate) fn restore_by_hand(session: &mut Session, inspect: Inspect<'_>) {
    choose_guided(session);
    session.answer("To confirm, type practice", "practice\r");
    take(session, "Do it by hand");
    do_by_hand(session, FIRST, inspect, &["snapshot restored", "etcd owns the new data"]);
    take(session, "Run it on the other two");
    session.wait_longer("On all three: Stop etcd, and exchange", STEP_TIMEOUT_FACTOR);
    take(session, "Do it by hand on icc-etcd-1");
    session.wait_longer("root@icc-etcd-1:~#", STEP_TIMEOUT_FACTOR);
    let reached = follow_checklist(session, FIRST, inspect);
    assert_eq!(reached.last().map(String::as_str), Some("restored data in place"));
    leave_shell(session);
    take(session, "Run it on the other two");
    session.wait_longer("On all three: Start etcd", STEP_TIMEOUT_FACTOR);
    take(session, "Do it by hand on icc-etcd-1");
    session.wait_longer("root@icc-etcd-1:~#", STEP_TIMEOUT_FACTOR);
    assert_eq!(follow_checklist(session, FIRST, inspect), ["etcd runs"]);
    session.press(F2);
    session.wait_longer("Enter start the other two", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    follow_checklist(session, FIRST, inspect);
    session.answer("Enter continue", "\r");
    take(session, "Finish the restore");
    verify(session);
    let read = format!("{ETCDCTL}[ \"$(ctl get note --print-value-only)\" = kept-value ]\n");
    assert!(inspect(LOST, &read));
}

pub(crate) fn backup_path(backup: &RunOutput) -> String {
    let json: Value = serde_json::from_str(&backup.assert_exit(0).stdout).expect("JSON");
    json["backup"]["path"].as_str().expect("a path").to_owned()
}

pub(super) fn inspector(lab: &Lab) -> impl Fn(&str, &str) -> bool {
    |node, script| lab.try_run_on(node, script).status.success()
}

pub(crate) fn lost_data_is_repaired_by_hand_from_the_faults_shell(lab: &Lab) {
    let mut session = open(lab, &["up", &lab.file()]);
    session.wait_longer("Enter verify", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("▸ Drill", STEP_TIMEOUT_FACTOR);
    let fault = Course::built_in()
        .exercises
        .iter()
        .find(|exercise| exercise.name == "no-data")
        .expect("a fault");
    break_with(&mut session, fault);
    session.press("hh");
    session.answer("Answer: ", "s");
    let node = shell_node(&mut session);
    session.wait_longer("✗ no stale member entry", STEP_TIMEOUT_FACTOR);
    session.press(&format!(
        "etcdctl member remove $(etcdctl member list | grep {node} | cut -d, -f1)\r"
    ));
    session.wait_longer("✓ no stale member entry", STEP_TIMEOUT_FACTOR);
    session.answer("✗ ready to join", &format!("{F2}w"));
    session.answer("forgotten which votes it cast", "wg");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    // The plan continues after the student's own command.
    wait_for_step(&mut session, "1 of 3");
    for _ in ["add", "settings", "start", "promote"] {
        take(&mut session, "Do it by hand");
        session.wait_longer(" done on icc-etcd-", STEP_TIMEOUT_FACTOR);
        while !session.text().contains("All done.") {
            type_next_command(&mut session);
            // The other members are up, so this wait ends by itself.
            session.wait_until_gone("Not stuck");
        }
        leave_shell(&mut session);
        session.wait_until_gone("╭ root@");
    }
    verify(&mut session);
    session.wait_for("Repaired by hand after");
}

pub(crate) fn a_rejoin_is_done_by_typing_what_the_screen_shows(lab: &Lab) {
    lab.run_on(LOST, LOSE_DATA);
    rejoin_by_hand(&mut open(lab, &["up", &lab.file()]), &inspector(lab));
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
}

pub(crate) fn a_backup_is_restored_by_typing_what_the_screen_shows(lab: &Lab) {
    lab.run_on(FIRST, &format!("{ETCDCTL}ctl put note kept-value\n"));
    let snapshot = backup_path(&lab.quorate(&["backup", &lab.file(), "--json"]));
    lab.run_on(FIRST, &format!("{ETCDCTL}ctl put note lost-value\n"));
    restore_by_hand(&mut open(lab, &["restore", &snapshot, &lab.file()]), &inspector(lab));
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_healthy();
}

pub(crate) fn a_package_that_started_etcd_gets_no_tick_and_the_next_visit_resumes_there(lab: &Lab) {
    let mut session = start_guided(lab, lab.state(), (80, 24));
    run_step(&mut session, "Install");
    session.close();
    lab.run_on(FIRST, "apt-get update -q && apt-get install -y etcd-server etcd-client && systemctl is-active etcd\n");

    let mut session = open(lab, &["up", &lab.file()]);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    wait_for_lesson(&mut session, "Install");
    open_shell(&mut session);
    session.wait_longer("systemctl stop etcd", STEP_TIMEOUT_FACTOR);
    assert!(session.text().contains("✗ etcd stays off for now"), "{}", session.text());
    session.press("systemctl stop etcd\r");
    super::by_hand::wait_for_step(&mut session, "Configure");
}
