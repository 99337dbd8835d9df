//! A course as a whole: its list, its exam, and a teacher's own texts.

use quorate::{
    app::report_file::SavedReport,
    ui::screen::lab::{LabJob, LabResult, menu::MenuEntry},
};

use super::*;
use crate::shared::snapshots::assert_snapshot;

#[test]
fn the_list_leads_from_the_setup_to_the_report() {
    let mut lab = Lab::new(HEALTHY);
    lab.assert_shows(&["Exercises   Make changes   Connect   Report"], &[]);
    lab.choose(ClusterAction::from(MenuEntry::Exercises));
    assert_snapshot!("course-start", lab.text());
    lab.press(&[KeyCode::End]);
    let effects = update(&mut lab.model, Msg::Key(Enter.into()));
    assert!(matches!(effects[..], [Effect::Job(Job::Lab(LabJob::Report))]));
    let saved =
        SavedReport { path: "/home/ada/report.md".into(), unanswered: Some(7), lacks_name: false };
    lab.send(Msg::Done(LabResult::ReportWritten(Ok(saved)).into()));
    assert_snapshot!("course-report", lab.text());
    lab.press(&[Char('w')]);
    lab.assert_shows(&["1. Which of the things", "7. How many of these members"], &["8. "]);
}

#[test]
fn the_list_keeps_what_an_earlier_visit_did_by_hand() {
    let first = Lab::new(include_str!("../../../fixtures/screens/by-hand.ndjson"));
    let node = first.model.run.nodes.iter().find(|node| !node.by_hand.is_empty());
    let step = node.expect("work by hand").by_hand[0].title();
    let mut next = Lab::resume(&in_use(AGREES), &first.log);
    next.choose(ClusterAction::from(MenuEntry::Exercises));
    assert!(words(&next.text()).contains(&format!("✓ {step} by you")), "{}", next.text());
}

fn in_exam() -> Lab {
    let mut lab = Lab::new(HEALTHY);
    lab.select(named("exam"));
    lab.press(&[Enter]);
    insta::allow_duplicates! { assert_snapshot!("exam-start", lab.text()); }
    lab.press(&[Enter]);
    assert!(lab.model.lab.exercise.is_none(), "Enter alone starts no exam");
    lab.answer("Start the exam");
    lab.print(b"# ");
    lab
}

#[test]
fn an_exam_gives_no_help_and_is_checked_only_when_it_is_handed_in() {
    let mut lab = in_exam();
    assert_eq!(lab.victims(), [0, 1, 2]);
    lab.poll(&[0, 1, 2, 3, 4]);
    assert_snapshot!("exam-shell", lab.text());
    lab.press(&[F(3), F(2), Char('h'), Enter]);
    assert_eq!((lab.checks, lab.typed.as_str(), lab.attempt().record.hints.len()), (0, "", 0));

    (lab.passed, lab.finding) = (3, Some("The certificate on port 2379 is from quorate's CA."));
    lab.answer("Hand it in");
    assert_snapshot!("exam-not-passed", lab.text());
    assert_eq!((lab.cleanups, lab.model.run.by_hand.mistakes.len()), (0, 1));
    for (symbol, step) in ["✓", "✓", "✓", "✗", "5"].iter().zip(&named("exam").steps) {
        lab.assert_shows(&[&format!(" {symbol}  {}", step.goal)], &[]);
    }
    lab.answer("Open a shell on icc-etcd-3");
    lab.assert_shows(&["root@icc-etcd-3", "On icc-etcd-2: The certificate"], &[]);
    lab.press(&[F(2), Enter]);

    (lab.passed, lab.finding) = (named("exam").steps.len(), None);
    lab.answer("Hand it in");
    lab.assert_shows(&["✓ Build a cluster unaided", "· passed, attempt 2", "cluster is back"], &[]);
    lab.press(&[Esc]);
    assert_eq!((lab.cleanups, lab.exit), (1, Some(Exit::Check)));
}

#[test]
fn an_exam_outlasts_the_session_and_its_stopped_cluster_gets_no_advice() {
    let first = in_exam();
    assert!(exit_summary::lines(&first.model)[0].contains("exam is not finished"));
    let mut next = Lab::resume(&in_use(NO_PACKAGES), &first.log);
    next.press(&[Esc]);
    next.assert_shows(&[" EXAM", "▸ … Build a cluster unaided"], &["Try again", "Repair"]);
    next.answer("Give it up");
    next.assert_shows(&["▸ · Build a cluster unaided", "cluster is back"], &[]);
    let records = exercises::list(&runs::split(&[first.log, next.log].concat()));
    assert_eq!(records[0].end.map(|(ending, _)| ending), Some(exercises::Ending::GivenUp));
}

#[test]
fn a_teachers_longest_texts_can_be_read_to_their_end_at_80_by_24() {
    let text = |rows: usize, end: &str| format!("{}{end}", "word ".repeat(rows * 15 - 4));
    let (title, command) = ("T".repeat(40), format!("{}typed", "echo ".repeat(199)));
    let tutorial = format!(
        "title = '{title}'\nsummary = '{}'\nconclusion = '{}'\n\
         [[step]]\ngoal = '{title}'\ntext = '{}'\nhint = '{}'\ncommand = '{command}'\ncheck = 'false'",
        text(3, "summed"),
        text(3, "concluded"),
        text(20, "told"),
        text(20, "hinted"),
    );
    let files = [("course.toml", "title = 'Long'"), ("exercises/1-a/exercise.toml", &tutorial)];
    let course = Course::parse(files.into_iter().collect()).expect("a course");
    let mut lab = Lab::new(HEALTHY);
    lab.model.inputs_mut().course = course;
    lab.select(&course.exercises[0]);
    lab.assert_shows(&[&title, "summed"], &[]);
    lab.start(&course.exercises[0]);
    lab.pass(0);
    lab.press(&[F(2)]);
    for end in ["told", "hinted", "typed"] {
        lab.assert_shows(&["then w: more"], &[]);
        lab.press(&[Char('w')]);
        lab.move_to(end);
        lab.press(&[Esc, Char('h')]);
    }
    lab.pass(1);
    lab.assert_shows(&["concluded"], &[]);
}

fn on_own_machines() -> Lab {
    let mut lab = Lab::new(HEALTHY);
    lab.model.mode = RunMode::Live;
    lab.model.run.course = Some(lab.model.inputs.course.syllabus.clone());
    lab
}

#[test]
fn only_harmless_exercises_start_on_machines_that_are_not_disposable() {
    let mut started = Vec::new();
    for exercise in &Course::built_in().exercises {
        let mut lab = on_own_machines();
        lab.start(exercise);
        if lab.model.lab.exercise.is_some() {
            started.push(exercise.name);
        } else {
            lab.assert_shows(&["disposable = true"], &["Enter start", "Surprise me", "Esc close"]);
        }
    }
    assert_eq!(started, ["own-key", "certificate", "own-ca", "snapshot"]);

    let mut lab = on_own_machines();
    lab.select(named("two-stopped"));
    assert_snapshot!("course-needs-disposable", lab.text());
}

#[test]
fn missing_predictions_lead_to_the_drill_and_the_rest_is_answered_in_the_list() {
    let select_predictions = |lab: &mut Lab| {
        lab.choose(ClusterAction::from(MenuEntry::Exercises));
        lab.press(&[KeyCode::Up; 9]);
        lab.move_to("▸ Predictions");
    };
    let mut lab = on_own_machines();
    select_predictions(&mut lab);
    assert_snapshot!("course-open-predictions", lab.text());
    lab.press(&[Enter]);
    assert_eq!(lab.model.page, PageId::Drill);

    let mut lab = on_own_machines();
    lab.model.capabilities.drill = false;
    select_predictions(&mut lab);
    lab.press(&[Char('3'), Char('1')]);
    assert_snapshot!("course-late-prediction", lab.text());
    lab.press(&[Char('1'); 2]);
    lab.assert_shows(&["✓ Predictions", "3 answered"], &["still open"]);
    let report = report::markdown(&lab.log, Detail::Summary);
    assert_eq!(report.matches("Answered afterwards").count(), 3, "{report}");
}

#[test]
fn the_report_and_the_farewell_follow_the_cluster_after_the_verdict() {
    let mut lab = Lab::new(HEALTHY);
    for (down, result) in
        [(&[1][..], "✗ icc-etcd is not healthy."), (&[], "✓ icc-etcd is healthy:")]
    {
        lab.poll(down);
        let report = report::markdown(&lab.log, Detail::Summary);
        assert!(report.contains(result), "{report}");
        let farewell = exit_summary::lines(&lab.model).concat();
        assert_eq!(farewell.contains("Since then"), !down.is_empty(), "{farewell}");
    }
}

#[test]
fn without_a_course_the_list_has_no_locked_exercise() {
    let mut lab = on_own_machines();
    lab.model.inputs_mut().course = Course::handout();
    lab.choose(ClusterAction::from(MenuEntry::Exercises));
    assert_snapshot!("course-handout", lab.text());
}

#[test]
fn a_report_from_a_universitys_machines_asks_for_the_name() {
    let mut lab = on_own_machines();
    let saved = SavedReport { path: "report.md".into(), unanswered: None, lacks_name: true };
    lab.send(Msg::Done(LabResult::ReportWritten(Ok(saved)).into()));
    lab.assert_shows(&["Your name"], &["token"]);

    lab.press(&[Char('J'), Char('o')]);
    let effects = update(&mut lab.model, Msg::Key(Enter.into()));
    assert!(matches!(&effects[..], [Effect::Job(Job::Lab(LabJob::SignReport { path, student }))]
        if path.ends_with("report.md") && student.to_string() == "Jo"));
}

#[test]
fn a_lab_on_a_universitys_machines_starts_over_only_with_its_name_typed() {
    let mut lab = on_own_machines();
    lab.choose(ClusterAction::from(MenuEntry::StartOver));
    lab.press(&[Enter, Enter]);
    assert_eq!(lab.exit, None);

    lab.press(&"icc-etcd".chars().map(Char).chain([Enter]).collect::<Vec<_>>());
    assert_eq!(lab.exit, Some(Exit::StartOver));
}
