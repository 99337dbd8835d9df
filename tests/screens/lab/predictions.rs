//! Predict first: the questions, the cluster's answers, and what the log keeps of them.

use std::{path::Path, sync::Arc};

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        record::{Event, Record, drill::DrillEvent},
        run_view::lab_work::LabWork,
        script::Step,
        training::course::Course,
    },
    runtime::history::runs,
    ui::{
        export::{
            frames::{RenderOptions, render_still},
            report,
        },
        screen::{
            Context, Effect, Job, JobError, Model, Msg, PageId, RunCommand, RunMode,
            lab::{LabJob, LabResult, pages::drill::Drill},
            update,
        },
    },
};
use ratatui::buffer::Cell;

use super::drill::DRILL;
use crate::{HEALTHY, draw, shared::snapshots::assert_snapshot, snapshot, ui_text};

/// A teacher's copy of the built-in course of 0.6, which has a script before every step.
pub(super) fn copied_course() -> &'static Course {
    let questions = include_str!("../../fixtures/0.6/lab/course/predictions.toml");
    let files = Course::built_in()
        .files
        .iter()
        .map(|(path, text)| (path, if path == "predictions.toml" { questions } else { text }));
    Course::parse(files.collect()).expect("a course")
}

/// A screen with the engine's part: what the screen records goes into the log, and comes back.
pub(super) struct Lab {
    pub(super) model: Model,
    /// The rest of the recorded run, the next record last.
    future: Vec<Record>,
    log: Vec<Record>,
    scripts: Vec<String>,
}

impl Lab {
    pub(super) fn new(log: &str, mode: RunMode) -> Self {
        let mut model = Model::from(Context { window: (80, 24), mode, ..Context::default() });
        model.capabilities.refresh = true;
        let future = log.lines().rev().map(|line| serde_json::from_str(line).expect("a record"));
        Self { model, future: future.collect(), log: Vec::new(), scripts: Vec::new() }
    }

    /// A guided setup with the built-in course, before its Start step.
    fn before_start(earlier: LabWork) -> Self {
        let mut lab = Self::new(HEALTHY, RunMode::Practice);
        lab.model.lab.earlier = Arc::new(earlier);
        lab.play_until(|event| *event == Event::Ready);
        lab.model.page = PageId::Guided;
        lab.show(Step::Start);
        lab
    }

    /// A guided setup with a teacher's course, before its Certificates step.
    fn guided(mode: RunMode) -> Self {
        let mut lab = Self::new(HEALTHY, mode);
        lab.model.inputs_mut().course = copied_course();
        lab.play_until(|event| *event == Event::Ready);
        lab.model.page = PageId::Guided;
        lab.show(Step::Certificates);
        lab
    }

    fn show(&mut self, step: Step) {
        self.model.pages.run.guided.step = Some(step);
        self.send(Msg::Redraw);
    }

    pub(super) fn send(&mut self, message: Msg) {
        if let Msg::Run(record) = &message {
            self.log.push(Record::clone(record));
        }
        for effect in update(&mut self.model, message) {
            let entries = match effect {
                Effect::Send(RunCommand::Record(entries)) => entries,
                Effect::Send(RunCommand::RecordView(view)) => vec![Event::Viewed(view)],
                Effect::Job(Job::Lab(LabJob::Observe { script, .. })) => {
                    self.scripts.push(script.text);
                    continue;
                }
                _ => continue,
            };
            for entry in entries {
                self.send(Msg::Run(Box::new(Record::new(self.model.run.ms, entry))));
            }
        }
    }

    pub(super) fn press(&mut self, key: char) {
        self.send(Msg::Key(KeyCode::Char(key).into()));
    }

    pub(super) fn play_until(&mut self, is_last: impl Fn(&Event) -> bool) {
        loop {
            let record = self.future.pop().expect("the event");
            let is_done = is_last(&record.event);
            self.send(Msg::Run(Box::new(record)));
            if is_done {
                return;
            }
        }
    }

    pub(super) fn play_until_shown(&mut self, text: &str) {
        while !ui_text(&self.model).contains(text) {
            assert!(!self.future.is_empty(), "{text}\n{}", ui_text(&self.model));
            self.play_until(|_| true);
        }
    }

    fn end_step(&mut self, wanted: Step) {
        self.play_until(|event| matches!(event, Event::StepEnded { step, .. } if *step == wanted));
    }

    fn answer_script(&mut self, output: Result<&str, &str>) {
        assert!(self.scripts.pop().is_some(), "no script has run");
        self.send(Msg::Done(
            LabResult::Observed(output.map(Into::into).map_err(JobError::new)).into(),
        ));
    }

    #[track_caller]
    pub(super) fn assert_shows(&self, text: &str) {
        assert!(ui_text(&self.model).contains(text), "{text}\n{}", ui_text(&self.model));
    }

    pub(super) fn report(&self) -> String {
        report::markdown(&self.log, report::Detail::Summary)
    }
}

#[test]
fn the_node_decides_whether_a_prediction_is_right() {
    for (output, verdict, result) in [
        (Ok("no\nThe key is private\n"), "✓ No, as you predicted.", "1 right"),
        (Ok("yes\nThe key is public\n"), "! Yes; you predicted no.", "1 wrong"),
        (Ok("maybe\nWho knows\n"), "· It counts, but is not graded.", "1 not observed"),
        (Err("no route"), "The check failed: no route.", "1 not observed"),
    ] {
        let mut lab = Lab::guided(RunMode::Practice);
        lab.assert_shows("1 yes  2 no");
        lab.press('2');
        lab.press('1');
        lab.assert_shows("▸ no");
        assert!(lab.scripts.is_empty());
        lab.end_step(Step::Certificates);
        lab.answer_script(output);
        lab.assert_shows(verdict);
        lab.assert_shows("read the private key?");
        assert_eq!(ui_text(&lab.model).contains("impersonate"), result != "1 right");
        assert!(lab.report().contains(&format!("| {result} |")), "{}", lab.report());
    }
}

#[test]
fn going_on_skips_a_question_and_it_is_too_late_then() {
    let mut lab = Lab::guided(RunMode::Practice);
    lab.play_until(|event| matches!(event, Event::TaskStarted { .. }));
    lab.press('2');
    lab.assert_shows("2 does nothing here");
    lab.end_step(Step::Certificates);
    assert!(lab.scripts.is_empty() && lab.report().contains("| 1 skipped |"), "{}", lab.report());
}

#[test]
fn a_node_that_has_moved_on_gives_no_answer() {
    let mut lab = Lab::guided(RunMode::Practice);
    lab.press('2');
    lab.end_step(Step::Install);
    lab.answer_script(Ok("no\nThe key is private\n"));
    assert!(lab.report().contains("| 1 not observed |"), "{}", lab.report());
}

#[test]
fn the_first_answer_stays_even_if_the_machines_are_still_bare() {
    let mut first = Lab::before_start(LabWork::default());
    first.press('1');
    let mut next = Lab::before_start(first.model.lab_work());
    next.press('2');
    next.assert_shows("▸ yes");
}

#[test]
fn an_earlier_answer_to_another_question_about_the_step_is_not_reused() {
    let mut earlier = LabWork::default();
    earlier.first_answers.insert((Step::Start, "Will it listen?".to_owned()), "yes".to_owned());
    Lab::before_start(earlier).assert_shows("1 yes  2 no");
}

#[test]
fn an_unfinished_lab_that_required_five_predictions_is_completed_with_todays_questions() {
    let sample = "tests/fixtures/0.9/unfinished-lab/state/runs/practice/20270107T211626Z.ndjson";
    let sample = Path::new(env!("CARGO_MANIFEST_DIR")).join(sample);
    let first = runs::newest_first(&sample).next().expect("a run");
    let mut log = first.events.clone();
    let report = |log: &[Record]| report::markdown(log, report::Detail::Summary);
    assert!(report(&log).contains("4 of 5 predictions"), "{}", report(&log));

    // The next visit logs today's course, and finds the machines in use.
    let mut lab = Lab::before_start(LabWork::of([&first.state]));
    lab.press('2');
    lab.end_step(Step::Start);
    lab.show(Step::Verify);
    let mut visit = log[0].clone();
    let Event::RunStarted(started) = &mut visit.event else { panic!("{visit:?}") };
    started.course = Some(Course::built_in().syllabus.clone());
    log.push(visit);
    let with_answers = |lab: &Lab| {
        let answers = lab.log.iter().filter(|record| matches!(record.event, Event::Prediction(_)));
        report(&log.iter().chain(answers).cloned().collect::<Vec<_>>())
    };
    assert!(with_answers(&lab).contains("1 of 3 predictions"), "{}", with_answers(&lab));

    lab.press('1');
    lab.end_step(Step::Verify);
    assert!(!with_answers(&lab).contains(" of 3 predictions"), "{}", with_answers(&lab));
}

#[test]
fn members_that_quorate_starts_together_do_not_grade_the_question_about_the_first() {
    let mut lab = Lab::before_start(LabWork::default());
    lab.press('2');
    lab.end_step(Step::Start);
    assert!(lab.report().contains("| 1 not observed |"), "{}", lab.report());
}

#[test]
fn the_next_step_waits_for_its_question_while_the_last_answer_is_observed() {
    let mut lab = Lab::guided(RunMode::Practice);
    lab.press('2');
    lab.end_step(Step::Certificates);
    lab.show(Step::Install);
    lab.assert_shows("Predict first");
    lab.answer_script(Ok("no\nThe key is private\n"));
    lab.assert_shows("once it is installed?");
}

#[test]
fn operators_are_never_asked() {
    let mut lab = Lab::guided(RunMode::Live);
    assert!(!ui_text(&lab.model).contains("PREDICT"));
    lab.end_step(Step::Verify);
    assert!(lab.model.run.predictions.all().is_empty());
}

#[test]
fn a_replay_has_the_question_and_the_answer() {
    let mut lab = Lab::guided(RunMode::Practice);
    lab.send(Msg::Key(KeyCode::Down.into()));
    lab.press('2');
    let frame = render_still(&lab.log, u64::MAX, &RenderOptions::default());
    let frame: String = frame.content.iter().map(Cell::symbol).collect();
    assert!(frame.contains("read the private key?") && frame.contains("▸ no"), "{frame}");
    snapshot("predict-step", lab.model);
}

/// A drill in which the student answers `1` to each question, up to the verdict before `question`.
fn drill_until(question: &str) -> Lab {
    let mut lab = Lab::new(DRILL, RunMode::Practice);
    lab.play_until(|event| matches!(event, Event::Judged { .. }));
    lab.model.page = PageId::Drill;
    lab.send(Msg::Redraw);
    for text in ["The leader stops.", "Two of five will be down.", "Three of five will be down."] {
        if lab.model.run.drill.is_some() {
            lab.play_until_shown("you predicted");
        }
        if text == question {
            break;
        }
        if lab.model.run.drill.is_some() {
            lab.send(Msg::Key(KeyCode::Right.into()));
        }
        lab.play_until_shown(text);
        lab.press('1');
        lab.model.pages.lab.drill = Drill::default();
        lab.play_until(|event| matches!(event, Event::Drill { what: DrillEvent::Stopping { .. } }));
    }
    lab
}

#[test]
fn the_drills_client_answers_each_stop() {
    let lab = drill_until("Two of five will be down.");
    lab.assert_shows("Does another take over at once? ! No; you predicted yes.");
    lab.assert_shows("Writes waited 1.4 s for icc-etcd-5.");
    snapshot("predict-drill", lab.model);

    let lab = drill_until("Three of five will be down.");
    lab.assert_shows("Two of five will be down. Will a write work? ✓ Yes, as you predicted.");

    let mut lab = drill_until("");
    lab.play_until_shown("! No; you predicted yes.");
    lab.assert_shows("writes waited for a quorum.");
    assert!(lab.report().contains("| 1 right, 2 wrong |"), "{}", lab.report());
}

#[test]
fn a_verdict_in_the_drill_stays_until_the_student_selects_the_next_stop() {
    let mut lab = drill_until("Two of five will be down.");
    lab.press('1');
    for (key, shown, hidden) in [
        (KeyCode::Right, "Will a write work?  1 yes", "you predicted"),
        (KeyCode::Left, "you predicted", "PREDICT"),
    ] {
        lab.send(Msg::Key(key.into()));
        lab.assert_shows(shown);
        assert!(!ui_text(&lab.model).contains(hidden), "{}", ui_text(&lab.model));
    }
}

#[test]
fn neither_the_page_nor_its_lesson_answers_an_open_question() {
    let start = || Lab::before_start(LabWork::default());
    assert_snapshot!("predict-open", ui_text(&start().model));
    for (mut lab, opens_lesson, answer) in [
        (start(), false, "majority"),
        (start(), false, "3 needed"),
        (start(), true, "majority"),
        (drill_until("The leader stops."), false, "you stop one: safe"),
        (drill_until("The leader stops."), true, "asks for"),
    ] {
        for is_answered in [false, true] {
            if opens_lesson {
                lab.press('w');
            }
            let screen = draw(&lab.model, 200, 50).backend().to_string();
            assert_eq!(screen.contains(answer), is_answered, "{answer}\n{screen}");
            if opens_lesson {
                lab.send(Msg::Key(KeyCode::Esc.into()));
            }
            lab.press('1');
        }
    }
}
