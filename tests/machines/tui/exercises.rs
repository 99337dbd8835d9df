//! Does every exercise in `assets/exercises` as a student would, with only what the screen offers.
//! Beside the screen's ticks, each check also runs directly: before its solution, and after it.

use std::{fs, path::Path};

use quorate::{
    cluster::{Cluster, file},
    logic::training::exercise::{self, Exercise, Repair},
};

use super::by_hand::{DOWN, F2, F3, STEP_TIMEOUT_FACTOR};
use crate::{
    machines::support::lab::{Lab, program},
    support::session::Session,
};

const ESC: &str = "\x1b";
const LEFT: &str = "\x1b[D";
pub(super) const RIGHT: &str = "\x1b[C";

/// Practice machines, as seen without the screen.
pub(crate) struct Machines<'a> {
    pub(crate) dir: &'a Path,
    /// Runs a script on a node, and returns whether it has succeeded.
    pub(crate) run: &'a dyn Fn(&str, &str) -> bool,
}

impl Machines<'_> {
    fn cluster(&self) -> Cluster {
        let text = fs::read_to_string(self.dir.join("cluster.toml")).expect("the cluster file");
        file::read(&text, self.dir, None).expect("a cluster").cluster
    }

    fn passes(&self, exercise: &Exercise, step: usize, node: &str) -> bool {
        let cluster = self.cluster();
        let member = cluster.member(&node.parse().expect("a name")).expect("a member");
        (self.run)(node, &exercise.checks(&cluster, member, 0)[step].1.text)
    }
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

pub(crate) fn every_check_fails_before_its_solution_and_passes_after_it(lab: &Lab) {
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"]).assert_exit(0);
    let open = || open_cluster(lab.state());
    let run = |node: &str, script: &str| lab.try_run_on(node, script).status.success();
    let version = Some(lab.release().etcd());
    let offered: Vec<_> = exercise::all().iter().filter(|e| e.works_with(true, version)).collect();
    do_all(&open, &Machines { dir: lab.dir(), run: &run }, &offered);
    lab.quorate(&["check", &lab.file(), "--plain"]).assert_exit(0);
}

/// Does the exercises that the page offers, which have to be `expected`. After the first step of
/// each tutorial, and for each fault, quits and comes back.
pub(crate) fn do_all(open: &dyn Fn() -> Session, machines: &Machines<'_>, expected: &[&Exercise]) {
    let mut session = open();
    for (done, exercise) in expected.iter().enumerate() {
        open_page(&mut session);
        session.wait_for(&format!(" {done} of {} done", expected.len()));
        session.wait_for(&format!("▸ · {}", exercise.public_title()));
        session.wait_longer("Enter start", STEP_TIMEOUT_FACTOR);
        session.press("\r");
        if exercise.is_fault() {
            do_fault(&mut session, open, machines, exercise);
        } else {
            do_tutorial(&mut session, open, machines, exercise);
        }
    }
    reopen(&mut session, open);
    open_page(&mut session);
    session.wait_for(&format!(" {0} of {0} done", expected.len()));
}

fn open_page(session: &mut Session) {
    session.wait_longer(" Exercises ", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter exercises");
    session.press("\r");
    session.wait_for("USE THE CLUSTER");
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

fn leave_shell(session: &mut Session) {
    session.press(F2);
    session.wait_for("F2 shell");
    session.press("\r");
    session.wait_until_gone("root@");
}

fn do_tutorial(
    session: &mut Session,
    open: &dyn Fn() -> Session,
    machines: &Machines<'_>,
    exercise: &Exercise,
) {
    let (node, total) = (shell_node(session), exercise.steps.len());
    for (index, step) in exercise.steps.iter().enumerate() {
        if index == 1 {
            leave_shell(session);
            reopen(session, open);
            open_page(session);
            session.wait_for(&format!("1 of {total} steps done"));
            session.press("\r");
            assert_eq!(shell_node(session), node);
        }
        session.wait_longer(&format!("▸ {}", step.goal), STEP_TIMEOUT_FACTOR);
        session.press("\r\r");
        assert!(!machines.passes(exercise, index, &node), "too early: {step:?}");
        session.press(&format!("{F3}\r"));
        let next = if index + 1 < total { format!("step {} of", index + 2) } else { "done".into() };
        session.wait_longer(&format!("{} · {next}", exercise.title), STEP_TIMEOUT_FACTOR);
        // The cleanup follows the last step at once.
        assert!(index + 1 == total || machines.passes(exercise, index, &node), "{step:?}");
    }
    leave_shell(session);
    session.wait_longer("Enter start", STEP_TIMEOUT_FACTOR);
    session.press(ESC);
    session.wait_until_gone("USE THE CLUSTER");
}

fn do_fault(
    session: &mut Session,
    open: &dyn Fn() -> Session,
    machines: &Machines<'_>,
    exercise: &Exercise,
) {
    session.wait_longer("Find out what is wrong", STEP_TIMEOUT_FACTOR);
    reopen(session, open);
    session.wait_longer("Find out what is wrong", STEP_TIMEOUT_FACTOR);
    session.wait_for("▸ Shell");
    session.press("h");
    session.wait_for("Hint: On ");
    let hint = session.text();
    session.press("s");
    let node = shell_node(session);
    assert!(hint.contains(&format!("Hint: On {node},")), "the shell is on {node}:\n{hint}");
    leave_shell(session);
    session.press("h");
    session.wait_for("Answer: ");
    let steps = || 0..exercise.steps.len();
    if exercise.steps.iter().all(|step| step.command.is_some()) {
        for _ in 0..exercise.node_count() {
            repair_by_hand(session, exercise, &mut |node, step, is_solved| {
                assert_eq!(machines.passes(exercise, step, node), is_solved, "{node}: step {step}");
            });
        }
        session.wait_longer("Repaired by hand after", STEP_TIMEOUT_FACTOR);
    } else {
        assert!(steps().all(|step| !machines.passes(exercise, step, &node)), "too early");
        repair_by_quorate(session, exercise);
        assert!(steps().all(|step| machines.passes(exercise, step, &node)));
    }
}

/// Opens the shell, and runs what F3 types for each step. `observe` gets the node, the step, and
/// whether its command has run.
pub(super) fn repair_by_hand(
    session: &mut Session,
    fault: &Exercise,
    observe: &mut dyn FnMut(&str, usize, bool),
) {
    session.press("s");
    let node = shell_node(session);
    // systemd keeps restarting a failed etcd, so this step can pass as soon as the cause is gone.
    let restart = fault.steps.iter().position(|step| step.goal == "etcd is running");
    for (index, step) in fault.steps.iter().enumerate() {
        let (open, done) = (format!("✗ {}", step.goal), format!("✓ {}", step.goal));
        let may_be_done = index > 0 && restart == Some(index);
        session.wait_until(&open, STEP_TIMEOUT_FACTOR, |screen| {
            screen.contains(&open) || may_be_done && screen.contains(&done)
        });
        if !may_be_done {
            observe(&node, index, false);
        }
        if restart == Some(index + 1) {
            observe(&node, index + 1, false);
        }
        if !session.text().contains(&done) {
            session.press(&format!("{F3}\r"));
        }
        session.wait_longer(&done, STEP_TIMEOUT_FACTOR);
        observe(&node, index, true);
    }
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    leave_shell(session);
}

pub(super) fn repair_by_quorate(session: &mut Session, fault: &Exercise) {
    let is_restore = fault.repair() == Some(Repair::Restore);
    session.choose(RIGHT, if is_restore { "▸ Backups" } else { "▸ Repair" });
    session.press("\r");
    if is_restore {
        session.wait_longer("on this computer.", STEP_TIMEOUT_FACTOR);
        session.wait_for("[Restore]");
        assert!(session.text().contains(" NO QUORUM "), "{}", session.text());
        session.press(&format!("{LEFT}\r"));
        session.wait_longer("The backup restores", STEP_TIMEOUT_FACTOR);
        session.press(&format!("{RIGHT}\r"));
        session.wait_longer("all members at once", STEP_TIMEOUT_FACTOR);
        session.choose(LEFT, "Enter run all");
        session.press("\r");
        session.wait_for("To confirm, type practice");
        session.press("practice\r");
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
    let tutorial = exercise::named("member").expect("an exercise");
    open_page(&mut session);
    session.choose(DOWN, &format!("▸ · {}", tutorial.title));
    session.press("\r");
    let node = shell_node(&mut session);
    for step in &tutorial.steps[..3] {
        session.wait_longer(&format!("▸ {}", step.goal), STEP_TIMEOUT_FACTOR);
        session.press(&format!("{F3}\r"));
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
