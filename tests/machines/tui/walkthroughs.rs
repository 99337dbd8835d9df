//! The manual's walk-throughs, with the commands and files of their pages.

use std::{
    fs,
    os::unix::fs::symlink,
    time::{Duration, Instant},
};

use quorate::logic::training::drill::RESTART_AFTER_SECS;

use super::{
    by_hand::{
        F2, STEP_TIMEOUT_FACTOR, copy_certificates_with_f3, hand_over, predict_in_menu, run_step,
        start_member, switch_to, wait_for_step,
    },
    checklist::{is_at_prompt, type_next_command},
    lab_student::{SIZE, report},
};
use crate::{
    shared::session::Session,
    support::{
        image::{self, Content},
        lab::{Lab, NODES},
        reader::{Reader, save_picture},
        releases::{VERSION, releases},
        screen::{DOWN, ESC, LEFT, RIGHT},
        university::{PASSWORD, University},
        wizard::{ETCD_PAGE, HOST_KEYS_PAGE, NODES_PAGE, change_settings},
    },
};

const IS_UP: &str = "Your cluster is up.";

/// `name` is `None` if the command has it.
fn build_machines(reader: &mut Reader, name: Option<&str>) {
    reader.start();
    reader.session.wait_for("Enter practice");
    reader.choose(DOWN, "Practice on this computer");
    reader.choose(DOWN, "Build them");
    if let Some(name) = name {
        reader.session.answer("Your name", &format!("{name}\r"));
    }
    reader.session.answer("Ready. Press Enter", "\r");
    reader.session.wait_for("Enter guided");
}

/// quorate prepares all machines, and the student starts members until they elect a leader.
fn start_three_members(reader: &mut Reader) {
    for next in ["Install", "Configure", "Start"] {
        run_step(&mut reader.session, next);
    }
    switch_to(&mut reader.session, 1);
    reader.draw("lab-predict.svg", "without the others?");
    predict_in_menu(&mut reader.session, "2");

    for (number, result) in
        [(1, "✓ No, as you predicted."), (2, "Two of five are up."), (3, "They elected icc-etcd-")]
    {
        start_member(&mut reader.session, number);
        reader.session.wait_longer(result, STEP_TIMEOUT_FACTOR);
    }
}

fn stop_the_leader(session: &mut Session) {
    session.wait_for(IS_UP);
    session.pick(RIGHT, "Drill");
    session.answer("The leader stops.", "2");
    session.wait_for("▸ no");
    session.pick(RIGHT, "Stop ");
    session.wait_for("at once? ✓ No, as you predicted.");
}

/// Waits for `pause`, during which the page has to keep showing `text`.
fn read_slowly(session: &mut Session, text: &str, pause: Duration) {
    let began = Instant::now();
    session.wait_for(text);
    session.wait_until("the end of the pause", 12, |screen| {
        assert!(screen.contains(text), "{screen}");
        began.elapsed() >= pause
    });
}

/// The student reads for `pause` before each choice. A university's machines need a confirmation.
fn lose_the_quorum(session: &mut Session, pause: Duration, confirmation: Option<&str>) {
    read_slowly(session, "1 stopped by you", pause);
    session.wait_for("Stop a second member");
    session.pick(RIGHT, "Stop a second member");
    read_slowly(session, "2 stopped by you", pause);
    session.wait_for("Stop a third member");
    session.pick(RIGHT, "Stop a third member");
    if let Some(cluster) = confirmation {
        session.answer("Are these machines disposable?", &format!("{cluster}\r"));
    }

    session.wait_for("lose the quorum?");
    session.wait_for("To confirm, type ");
    let screen = session.text();
    let name = NODES.iter().find(|node| screen.contains(&format!("To confirm, type {node}")));
    session.press(&format!("{}\r", name.expect("a name")));
    session.wait_for("no majority");
    read_slowly(session, "3 stopped by you", pause);
    end_the_drill(session);
}

fn end_the_drill(session: &mut Session) {
    session.press(ESC);
    session.wait_for("None was lost");
    session.wait_for("▸ Back to the cluster");
}

fn split_the_network(session: &mut Session, pause: Duration) {
    session.wait_for("Split the network");
    session.pick(RIGHT, "Split the network");
    session.answer("Can the old leader still write?", "2");
    session.wait_for("▸ no");
    session.pick(RIGHT, "Split the network");
    session.wait_for("still write? ✓ No, as you predicted.");
    read_slowly(session, "only one side can write", pause);
}

fn heal_the_network(session: &mut Session) {
    session.pick(RIGHT, "Heal the network");
    session.wait_for("no acknowledged write was lost");
    session.pick(RIGHT, "End the drill");
    session.answer("▸ Back to the cluster", "\r");
    session.wait_for(IS_UP);
}

/// Whether one frame so far has had all of `texts`.
fn has_shown(reader: &Reader, texts: &[&str]) -> bool {
    reader.session.frames().iter().any(|frame| texts.iter().all(|text| frame.contains(text)))
}

/// Runs `scripts/try` without pressing a key.
fn watch_the_sample(reader: &mut Reader, lab: &Lab) {
    reader.provide_try_script(lab);
    reader.run(1);

    assert!(has_shown(reader, &["running", "╭ ✓ Certs", "╭ ✓ Install"]));
    let terminal = reader.session.text();
    assert_eq!(terminal.matches(" started ").count(), 5, "{terminal}");
    assert!(terminal.contains("practice is healthy"), "{terminal}");

    reader.run(1);
    assert!(reader.path("installed/quorate").exists());
}

pub(crate) fn a_student_does_the_first_lab(lab: &Lab) {
    do_the_first_lab(lab, Duration::ZERO);
}

pub(crate) fn a_beginner_who_reads_every_result_loses_the_quorum(lab: &Lab) {
    do_the_first_lab(lab, Duration::from_secs(RESTART_AFTER_SECS + 10));
}

fn do_the_first_lab(lab: &Lab, pause: Duration) {
    let mut reader = Reader::open(lab, "docs/lab/first-lab.md");
    watch_the_sample(&mut reader, lab);
    build_machines(&mut reader, Some("Ada Lovelace"));
    assert!(has_shown(&reader, &["They replace the sample cluster"]));
    reader.draw("lab-plan.svg", "in six steps");
    reader.choose(RIGHT, "Guided, step by step");
    reader.choose(RIGHT, "Next: Certificates");
    reader.choose(RIGHT, "Do it by hand");
    reader.session.wait_for(":~#");
    copy_certificates_with_f3(&mut reader.session);
    switch_to(&mut reader.session, 2);
    wait_for_step(&mut reader.session, "Certificates");
    type_next_command(&mut reader.session);
    type_next_command(&mut reader.session);
    reader.session.wait_until("the prompt", 1, is_at_prompt);
    reader.draw("lab-by-hand.svg", "✓ ca.pem copied");
    reader.session.press(F2);
    reader.draw("lab-menu.svg", "Back to the shell");
    reader.session.press(F2);
    start_three_members(&mut reader);
    hand_over(&mut reader.session, "Do Start on all machines");
    wait_for_step(&mut reader.session, "Verify");
    predict_in_menu(&mut reader.session, "1");
    hand_over(&mut reader.session, "Do the rest");
    reader.session.wait_for(IS_UP);
    reader.draw("lab-cluster.svg", "Details");
    stop_the_leader(&mut reader.session);
    reader.draw("lab-drill.svg", "as you predicted");
    lose_the_quorum(&mut reader.session, pause, None);
    split_the_network(&mut reader.session, pause);
    reader.draw("lab-split.svg", "read         ✗ times out");
    heal_the_network(&mut reader.session);
    reader.quit();

    // A student who returns to the first step keeps the lab as it is.
    reader.commands.push_front("scripts/try".to_owned());
    reader.run(1);
    reader.session.wait_for("You already have practice machines");

    reader.finish();
    let report = fs::read_to_string(reader.path("report.md")).expect("a report");
    assert!(report.contains("| student | Ada Lovelace |") && !lab.dir().exists(), "{report}");
}

/// The student has a password and sudo, and is asked only once whether the machines are disposable.
pub(crate) fn a_slow_reader_does_the_first_lab_on_a_universitys_machines(lab: &Lab) {
    let pause = Duration::from_secs(RESTART_AFTER_SECS + 10);
    let university = University::prepare(lab);
    let mut session = Session::begin_lab(&university);
    session.open_shell();
    session.timeout *= 9;
    session.hand_over("Do the rest");
    stop_the_leader(&mut session);
    lose_the_quorum(&mut session, pause, Some("icc-etcd"));
    split_the_network(&mut session, pause);
    heal_the_network(&mut session);
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    assert!(report(&university).contains("write is gone"));

    // On another day, the split begins without that question.
    let mut session = university.start(&["up", "icc-etcd"], SIZE);
    session.timeout *= 9;
    session.answer("assword", &format!("{PASSWORD}\r"));
    session.wait_until("the cluster", 1, |screen| {
        screen.contains("Enter verify") || screen.contains(IS_UP)
    });
    if !session.text().contains(IS_UP) {
        session.press("\r");
    }
    session.wait_for(IS_UP);
    session.pick(RIGHT, "Drill");
    split_the_network(&mut session, Duration::ZERO);
    heal_the_network(&mut session);
}

pub(crate) fn a_teacher_changes_tests_and_marks_a_course(lab: &Lab) {
    let mut reader = Reader::open(lab, "docs/lab/teach.md");
    reader.run(1);
    reader.write_toml("my-course/course.toml");
    reader.run(1);
    image::link(lab.release(), Content::Debian, lab.dir());
    build_machines(&mut reader, None);
    reader.choose(LEFT, "Run all steps");
    reader.session.wait_for(IS_UP);
    reader.choose(RIGHT, "Exercises");
    reader.draw("teach-course.svg", "Operations 101");
    reader.quit();
    reader.run(3);
    reader.clear();
    reader.run(1);
    reader.draw("teach-marks.svg", "Ada Lovelace");
    reader.finish();
    assert!(fs::read_to_string(reader.path("marks.csv")).expect("marks").contains("Ada Lovelace"));
}

pub(crate) fn an_operator_goes_from_three_servers_to_an_application(lab: &Lab) {
    lab.run_on_all("rm /root/*.pem\n");
    let mut reader = Reader::open(lab, "docs/first-cluster.md");
    fs::create_dir(reader.path(".ssh")).expect("a folder");
    fs::copy(lab.dir().join("id_ed25519"), reader.path(".ssh/id_ed25519")).expect("a key");
    symlink(releases().join(format!("v{VERSION}")), reader.path("releases")).expect("a link");
    reader.start();
    reader.choose(DOWN, "Set up your own servers");
    let lines: String = lab.nodes().iter().map(|node| lab.address(node) + "\r").collect();
    reader.session.answer(NODES_PAGE, &lines);
    reader
        .session
        .wait_until("three keys", 1, |screen| screen.matches("new host key").count() == 3);
    reader.draw("cluster-nodes.svg", "Enter on the empty line");
    reader.session.press("\r");
    reader.session.wait_for(HOST_KEYS_PAGE);
    reader.choose(LEFT, "Accept all three");
    reader.choose(DOWN, "Create a new CA");

    reader.session.wait_for(ETCD_PAGE);
    reader.session.choose(DOWN, "▸ Patroni");
    reader.draw("cluster-settings.svg", "kept for one hour");
    change_settings(&mut reader.session, &[("Release from", "./releases")]);
    reader.choose(DOWN, "Patroni");
    reader.draw("cluster-review.svg", "▸ Run all steps");
    reader.choose(RIGHT, "Run all steps");
    reader.choose(DOWN, "Change them");
    reader.draw("cluster-progress.svg", "▸ Start");
    reader.session.wait_for(IS_UP);
    reader.draw("cluster-result.svg", "Details");
    reader.quit();
    reader.clear();
    reader.run(1);
    reader.draw("cluster-connect.svg", "all three members served a read");
    reader.finish();
}

pub(crate) fn a_presenter_records_replays_and_exports_a_talk(lab: &Lab) {
    let mut reader = Reader::open(lab, "docs/lab/talk.md");
    build_machines(&mut reader, Some(""));
    reader.choose(LEFT, "Run all steps");
    stop_the_leader(&mut reader.session);
    end_the_drill(&mut reader.session);
    reader.choose(RIGHT, "Back to the cluster");
    reader.session.wait_for(IS_UP);
    reader.quit();
    reader.run(1);
    reader.write_toml("talk.toml");
    reader.start();
    let bar = |screen: &str| screen.lines().find(|row| row.contains("× paused")).map(str::to_owned);
    loop {
        reader.session.wait_for("× paused");
        let stop = bar(&reader.session.text());
        if stop.as_ref().is_some_and(|bar| bar.contains("All at once")) {
            break;
        }
        reader.session.press(" ");
        reader.session.wait_until("the next frame", 1, |screen| bar(screen) != stop);
    }
    reader.draw("talk-replay.svg", "No member is ready");
    reader.quit();
    reader.finish();
    let slide = fs::read_to_string(reader.path("leader.svg")).expect("a picture");
    assert!(slide.contains("is elected leader in term"), "{slide}");
    save_picture("talk-slide.svg", &slide);
}
