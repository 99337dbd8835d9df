//! A teacher's course: written, changed, tested, and done on practice machines or disposable ones.

use std::{fs, path::PathBuf, process::Stdio};

use quorate::logic::training::course::Course;
use rustix::process::{Pid, Signal, kill_process};

use super::{
    by_hand::{STEP_TIMEOUT_FACTOR, copy_certificates_with_f3, open_shell},
    exercises::shell_node,
    guided::open,
};
use crate::{
    shared::session::{Session, isolation},
    support::{
        lab::{Lab, program, wait_until},
        run::RunOutput,
        scenario::Scenario,
        screen::RIGHT,
    },
};

const GREETING: &str = "title = 'Greet'\nsummary = 'Say hello.'\nconclusion = 'Well met.'\n\
                        [[step]]\ngoal = 'Say it'\ntext = 'Store /mine/hello on {node}.'\n\
                        hint = 'Use put.'\ncommand = 'etcdctl put /mine/hello {node}'\n\
                        check = 'is_written /mine/hello'\n";
const MANIFEST: &str = "title = 'Operations 101'\nmachines = ['ada', 'bob', 'cy']\n\
                        [required]\nexercises = ['greet']\n";

/// Writes the built-in course, with these files changed or added.
fn new_course(lab: &Lab, files: &[(&str, &str)]) -> String {
    let folder = lab.state().join("my course");
    lab.quorate(&["course", "new", &folder.display().to_string()]).assert_exit(0);
    for (name, text) in files {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("created");
        fs::write(path, text).expect("written");
    }
    folder.display().to_string()
}

fn test_args(lab: &Lab, course: &str) -> Vec<String> {
    let (dir, release) = (lab.dir().display().to_string(), lab.release().to_string());
    ["course", "test", course, "--dir", &dir, "--subnet", &lab.subnet(), "--release", &release]
        .map(str::to_owned)
        .into()
}

fn test_course(lab: &Lab, course: &str, more: &[&str]) -> RunOutput {
    let args = test_args(lab, course);
    lab.quorate(&args.iter().map(String::as_str).chain(more.iter().copied()).collect::<Vec<_>>())
}

fn do_greeting(session: &mut Session) -> String {
    session.wait_longer(" Exercises ", STEP_TIMEOUT_FACTOR);
    session.choose(RIGHT, "Enter exercises");
    session.press("\r");
    session.wait_for("╭ Exercises");
    super::exercises::select_entry(session, "Say hello.");
    session.wait_longer("Enter start", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    let node = shell_node(session);
    session.wait_longer(&format!("Store /mine/hello on {node}."), STEP_TIMEOUT_FACTOR);
    session.press("etcdctl put /mine/hello there\r");
    session.wait_longer("Well met.", STEP_TIMEOUT_FACTOR);
    node
}

pub(crate) fn every_check_fails_before_its_solution_and_passes_after_it(lab: &Lab) {
    let questions = include_str!("../../fixtures/0.6/lab/course/predictions.toml");
    let course = new_course(lab, &[("predictions.toml", questions)]);
    let tested = test_course(lab, &course, &["--machines", "3"]);
    println!("{}", tested.output());
    tested.assert_exit(0).assert_prints("✓ predictions: after start, the script answers \"two\"");
    for exercise in &Course::built_in().exercises {
        let is_offered = exercise.works_with(true, Some(lab.release().etcd()));
        tested.assert_prints(&format!(
            "{} {}: ",
            if is_offered { '✓' } else { '!' },
            exercise.name
        ));
    }
    assert!(!lab.dir().exists());
}

pub(crate) fn a_check_that_cannot_fail_is_reported_with_its_line(lab: &Lab) {
    let idle = GREETING.replace("Greet", "Idle").replace("is_written /mine/hello", "true");
    let files = [
        ("course.toml", MANIFEST),
        ("exercises/1-idle/exercise.toml", idle.as_str()),
        ("exercises/2-greet/exercise.toml", GREETING),
    ];
    let course = new_course(lab, &files);
    let tested = test_course(lab, &course, &["--exercise", "idle", "--exercise", "2-greet"]);
    let lines: Vec<_> = tested.assert_exit(1).stdout.lines().collect();
    let failure = format!(
        "✗ {course}/exercises/1-idle/exercise.toml, line 9: the check passes before the step is \
         done; make it fail until then"
    );
    assert_eq!(lines, [&failure, "✓ greet: step 1 fails before its command, and passes after it"]);
    assert!(!lab.dir().exists() && !lab.state().join("runs").exists());
}

pub(crate) fn a_test_that_is_interrupted_deletes_its_machines(lab: &Lab) {
    let course = new_course(lab, &[("course.toml", "title = 'A'\nmachines = ['a', 'b', 'c']\n")]);
    let mut command = isolation::command(program(), lab.state());
    command.args(test_args(lab, &course)).stdin(Stdio::null());
    let mut test = command.spawn().expect("quorate starts");
    wait_until("the machines boot", || lab.dir().join("known_hosts").exists());
    let second = test_course(lab, &course, &[]);
    kill_process(Pid::from_child(&test), Signal::INT).expect("a signal");
    assert_eq!(test.wait().expect("an exit").code(), Some(130));
    second.assert_exit(3).assert_prints("another test is using");
    assert!(!lab.dir().exists());
}

pub(crate) fn a_lab_has_its_courses_names_and_exercises_and_remembers_it(lab: &Lab) {
    let files = [
        ("course.toml", MANIFEST),
        ("exercises/1-greet/exercise.toml", GREETING),
        ("questions.md", "## verify\n- Who is Ada?\n"),
    ];
    let (course, dir) = (new_course(lab, &files), lab.dir().display().to_string());
    let practice = ["practice", "--yes", "--dir", &dir, "--subnet", &lab.subnet()];
    lab.quorate(&[&practice[..], &["--course", &course]].concat()).assert_exit(0);
    test_course(lab, &course, &[]).assert_exit(2).assert_prints("has other machines");

    let mut session = open(lab, &[]);
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    let node = do_greeting(&mut session);
    assert!(["ada", "bob", "cy"].contains(&node.as_str()), "{node}");
    session.close();

    let moved = PathBuf::from(&course).with_file_name("moved").display().to_string();
    fs::rename(&course, &moved).expect("moved");
    let report = lab.quorate(&["report"]);
    report.assert_exit(0).assert_prints("Who is Ada?").assert_prints("Greet");
    let check = |more: &[&str]| lab.quorate(&[&["check", &lab.file(), "--json"], more].concat());
    check(&[]).assert_exit(2).assert_prints("which is gone; name its new place with --course");
    check(&["--course", &moved]).assert_prints("\"title\":\"Operations 101\"");
    check(&[]).assert_prints("\"title\":\"Operations 101\"");
}

pub(crate) fn disposable_machines_host_a_course_until_they_are_other_machines(lab: &Lab) {
    // A course's own machines do not have the lab's files.
    lab.run_on_all("rm /root/*.pem\n");
    let course = new_course(lab, &[("exercises/1-greet/exercise.toml", GREETING)]);
    let cluster = Scenario::file_only(lab, 3);
    let file = cluster.save();
    let text = format!("disposable = true\n{}", fs::read_to_string(file).expect("read"));
    fs::write(file, &text).expect("written");
    let up = |file: &str| lab.quorate(&["up", file, "--yes", "--json"]);
    up(file).assert_exit(3).assert_prints("use --disposable practice");

    let mut session = open(lab, &["up", file, "--course", &course]);
    session.wait_for("Are these machines disposable?");
    session.answer(&lab.address("icc-etcd-3"), "\r");
    session.answer("To confirm, type practice", "practice\r");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.answer("▸ Next: Certificates", "\r");
    open_shell(&mut session);
    wait_until("the files are supplied", || {
        lab.try_run_on("icc-etcd-1", "test -e /root/kubernetes-key.pem\n").status.success()
    });
    copy_certificates_with_f3(&mut session);
    session.close();

    up(file).assert_exit(0).assert_prints("\"practice\":true");
    let mut session = open(lab, &[]);
    session.wait_longer("Enter open", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    do_greeting(&mut session);
    session.close();

    let copy = Scenario::file_only(lab, 3);
    let other_file = copy.save();
    fs::write(other_file, &text).expect("written");
    up(other_file).assert_exit(3).assert_prints("use --disposable practice");
    // `practice new` also updates known_hosts, so only the confirmation can tell.
    lab.practice(&["new", "icc-etcd-2"]).assert_exit(0);
    up(file).assert_exit(3).assert_prints("not those that you confirmed as disposable");
    up(file).assert_exit(3).assert_prints("use --disposable practice");
}

pub(crate) fn a_begun_lab_keeps_its_course_and_a_new_one_requires_only_the_handout(lab: &Lab) {
    let cluster = Scenario::file_only(lab, 3);
    let file = cluster.save();
    let text = fs::read_to_string(file).expect("the cluster file");
    fs::write(file, format!("used_for = \"lab\"\n{text}")).expect("written");
    let up = |more: &[&str]| {
        lab.quorate(&[&["up", file, "--yes"], more].concat()).assert_exit(0);
        lab.quorate(&["report"])
    };

    // As after version 0.6: the log names the built-in course, but nobody has chosen it.
    up(&["--course", "built-in"]);
    fs::remove_dir_all(lab.state().join("labs")).expect("removed");
    up(&[]).assert_prints("; Store and watch a key; Make your own certificates |");

    lab.quorate(&["reset", file, "--packages", "--confirm", "practice"]).assert_exit(0);
    let mut session = open(lab, &[]);
    session.wait_longer("· reset", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Ready to set up etcd", STEP_TIMEOUT_FACTOR);
    session.close();

    up(&[]).assert_prints("; Start by hand; Verify by hand |");
}
