//! A lab over several visits: what the next one continues with, and what the last one leaves.

use std::fs;

use quorate::logic::training::course::Course;

use super::{
    by_hand::{
        F2, STEP_TIMEOUT_FACTOR, hand_over, predict_in_menu, press_enter_and_confirm, run_step,
        select, wait_for_step,
    },
    exercises::{leave_shell, open_known, open_page, select_entry, shell_node},
    guided::{choose_guided, open},
};
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, wait_until},
        scenario::Scenario,
        screen::RIGHT,
    },
};

const NODE: &str = "icc-etcd-1";
const INSTALL: &str =
    "{ apt-get update; apt-get install -y etcd-server etcd-client; } </dev/null\n";

#[track_caller]
fn wait(session: &mut Session, text: &str) {
    session.wait_longer(text, STEP_TIMEOUT_FACTOR);
}

fn take(session: &mut Session, choice: &str) {
    select(session, choice);
    press_enter_and_confirm(session);
}

/// Returns the farewell.
fn quit(mut session: Session, keys: &str) -> String {
    session.press(keys);
    session.wait_until("the end", STEP_TIMEOUT_FACTOR, |screen| {
        ["To continue  ", "Open a shell  "].iter().any(|text| screen.contains(text))
    });

    let (_, farewell) = session.wait_for_exit();
    assert_eq!(session.frames().iter().find(|frame| frame.contains("NO QUORUM")), None);
    farewell
}

/// Sets the cluster up in three visits, with the package's own etcd running in between.
fn set_up_with_breaks(
    lab: &Lab,
    visit: impl Fn() -> Session,
    resume: impl Fn() -> Session,
) -> Session {
    let mut session = visit();
    choose_guided(&mut session);
    take(&mut session, "Next: Certificates");
    take(&mut session, "Let quorate do it");
    take(&mut session, "Next: Install");
    take(&mut session, "Do it by hand");
    wait(&mut session, "systemctl mask");
    lab.run_on(NODE, &format!("{INSTALL}systemctl stop etcd\n"));
    wait_for_step(&mut session, "Configure");
    run_step(&mut session, "Configure");
    quit(session, &format!("{F2}q"));

    lab.run_on(NODE, "systemctl restart etcd\n");
    let mut session = resume();
    wait(&mut session, "F3 type it");
    let farewell = quit(session, &format!("{F2}q"));
    assert!(farewell.contains("Setup of practice ended"), "{farewell}");
    assert!(farewell.contains("whatever you changed by hand on icc-etcd-1"), "{farewell}");

    let mut session = resume();
    lab.run_on(NODE, "systemctl stop etcd\n");
    wait_for_step(&mut session, "Configure");
    run_step(&mut session, "Start");
    predict_in_menu(&mut session, "2");
    run_step(&mut session, "Verify");
    predict_in_menu(&mut session, "1");
    hand_over(&mut session, "Do the rest");
    wait(&mut session, "Your cluster is up.");
    session
}

fn start_exercise(session: &mut Session, title: &str) {
    select_entry(session, &format!("▸ · {title}"));
    wait(session, "Enter start");
    session.press("\r");
}

fn report(lab: &Lab) -> String {
    lab.quorate(&["report"]).assert_exit(0).stdout.clone()
}

pub(crate) fn a_lab_outlasts_breaks_and_a_repair_and_starts_over_on_bare_machines(lab: &Lab) {
    let visit = || open(lab, &["practice", "--dir", &lab.dir().display().to_string()]);
    let mut session = set_up_with_breaks(lab, visit, visit);
    lab.run_on_all("cp /etc/default/etcd /root/right\n");
    // The menu gains this entry when the run has ended.
    wait(&mut session, "▸ Drill");
    open_page(&mut session);
    wait(&mut session, "2 answered");
    start_exercise(&mut session, "A member fails after a restart");
    wait(&mut session, "Find out what is wrong");
    quit(session, "q");
    assert!(report(lab).contains("✗ practice is not healthy."), "{}", report(lab));

    let mut session = visit();
    wait(&mut session, "Find out what is wrong");
    lab.run_on_all(
        "cmp -s /root/right /etc/default/etcd ||\n\
         { cp /root/right /etc/default/etcd; systemctl reset-failed etcd; systemctl restart etcd; }\n",
    );
    wait(&mut session, "Repaired by hand after");
    let farewell = quit(session, "q");
    assert!(farewell.contains("practice is healthy again."), "{farewell}");
    assert!(report(lab).contains("✓ practice is healthy again."), "{}", report(lab));

    lab.run_on(NODE, "rm /root/*.pem && ls /var/lib/etcd/default/member\n");
    let mut session = visit();
    wait(&mut session, " Exercises ");
    session.choose(RIGHT, "Enter start over");
    session.press("\r");
    wait(&mut session, "type practice");
    session.press("practice\r");
    choose_guided(&mut session);
    take(&mut session, "Next: Certificates");
    take(&mut session, "Do it by hand");
    wait_until("the files are back", || {
        lab.try_run_on(NODE, "cd; ls ca.pem kubernetes.pem kubernetes-key.pem\n").status.success()
    });
    lab.run_on(NODE, "[ ! -e /var/lib/etcd/default ] && ls /var/lib/etcd-default.*/member\n");
    lab.run_on_all(&format!("{INSTALL}systemctl is-enabled etcd\n"));
}

fn do_tutorial(session: &mut Session, lab: &Lab, name: &str) {
    let tutorial = Course::built_in().exercise(name).expect("an exercise");
    start_exercise(session, &tutorial.title);
    let node = shell_node(session);
    let other = if node == NODE { "icc-etcd-2" } else { NODE };

    for step in &tutorial.steps {
        wait(session, &format!("▸ {}", step.goal));
        if step.goal == "Watch it" {
            session.press("etcdctl watch /mine/note\r");
            wait(session, "That watches one key only.");
            wait(session, "Ctrl-C");
            session.press("\x03");
            session.wait_until_gone("That watches one key only.");
        }
        let command = step.command.as_ref().expect("a command");
        let command = command
            .replace("{node}", &node)
            .replace("{address}", &lab.address(&node))
            .replace("{other_address}", &lab.address(other))
            .replace("{etcdutl}", "etcdctl");
        session.press(&format!("{command}\r"));
    }
    wait(session, &format!("{} · done", tutorial.title));
    leave_shell(session);
}

pub(crate) fn a_lab_on_own_machines_has_predictions_and_the_harmless_exercises(lab: &Lab) {
    lab.run_on_all(
        "set -e; useradd --create-home --shell /bin/bash --password '*' stud\n\
         cp -r /root/.ssh ~stud; mv /root/*.pem ~stud; chown -R stud ~stud\n\
         echo 'stud ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/stud\n\
         mkdir /root/scratch; echo mine >/root/scratch/notes\n",
    );
    let cluster = Scenario::file_only(lab, 3);
    let file = cluster.save();
    let text = fs::read_to_string(file).expect("the cluster file");
    let text = format!("used_for = \"lab\"\n{}", text.replace("\"root\"", "\"stud\""));
    fs::write(file, &text).expect("written");

    // The fourth question is about the split, which needs disposable machines.
    let course = lab.state().join("course").display().to_string();
    lab.quorate(&["course", "new", &course]).assert_exit(0);
    fs::write(format!("{course}/course.toml"), "title = 'Ops'\n[required]\npredictions = 4\n")
        .expect("written");

    let visit = || open(lab, &["up", file, "--course", &course]);
    let resume = || {
        let mut session = open(lab, &["up", file]);
        choose_guided(&mut session);
        session
    };
    quit(set_up_with_breaks(lab, visit, resume), "q");

    let mut session = open_known(open(lab, &[]));
    open_page(&mut session);
    for name in ["own-key", "certificate", "own-ca", "snapshot"] {
        do_tutorial(&mut session, lab, name);
    }
    lab.run_on_all("grep -q mine /root/scratch*/notes\n");

    wait(&mut session, "Enter start the drill");
    session.press("\r");
    wait(&mut session, "PREDICT  The leader stops.");
    session.press("1");
    wait(&mut session, "▸ yes");
    session.pick(RIGHT, "Stop");
    wait(&mut session, "you predicted");
    session.close();
    lab.run_on_all("systemctl start etcd\n");

    let mut session = open_known(open(lab, &[]));
    open_page(&mut session);
    wait(&mut session, "Can the old leader still write?");
    session.press("2");
    wait(&mut session, "✓ Predictions");
    select_entry(&mut session, "add disposable = true");
    quit(session, "q");
    assert!(!report(lab).contains("| missing |"), "{}", report(lab));

    fs::write(file, format!("disposable = true\n{text}")).expect("written");
    let mut session = open_known(open(lab, &[]));
    wait(&mut session, "Are these machines disposable?");
    session.press("\r");
    wait(&mut session, "type practice");
    session.press("practice\r");
    open_page(&mut session);
    wait(&mut session, "✓ Store and watch a key");
    start_exercise(&mut session, "Read the members' status");
    wait(&mut session, "▸ Ask every member");
}
