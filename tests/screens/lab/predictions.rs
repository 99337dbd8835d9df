//! Predict first: the questions, the cluster's answers, and what the log keeps of them.

use std::sync::Arc;

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        record::{Event, Record, drill::DrillEvent},
        script::Step,
    },
    ui::{
        export::{
            frames::{RenderOptions, render_still},
            report,
        },
        screen::{
            Context, Effect, Job, JobError, Model, Msg, PageId, RunCommand, RunMode,
            lab::{LabJob, LabResult},
            update,
        },
    },
};
use ratatui::buffer::Cell;

use super::drill::DRILL;
use crate::{HEALTHY, draw, shared::snapshots::assert_snapshot, snapshot, ui_text};

/// A screen with the engine's part: what the screen records goes into the log, and comes back.
struct Lab {
    model: Model,
    /// The rest of the recorded run, the next record last.
    future: Vec<Record>,
    log: Vec<Record>,
    scripts: Vec<String>,
}

impl Lab {
    fn new(log: &str, mode: RunMode) -> Self {
        let mut model = Model::from(Context { window: (80, 24), mode, ..Context::default() });
        model.capabilities.refresh = true;
        let future = log.lines().rev().map(|line| serde_json::from_str(line).expect("a record"));
        Self { model, future: future.collect(), log: Vec::new(), scripts: Vec::new() }
    }

    /// A guided setup, before its Certificates step.
    fn guided(mode: RunMode) -> Self {
        let mut lab = Self::new(HEALTHY, mode);
        lab.play_until(|event| *event == Event::Ready);
        lab.model.page = PageId::Guided;
        lab.show(Step::Certificates);
        lab
    }

    fn show(&mut self, step: Step) {
        self.model.pages.run.guided.step = Some(step);
        self.send(Msg::Redraw);
    }

    fn send(&mut self, message: Msg) {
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

    fn press(&mut self, key: char) {
        self.send(Msg::Key(KeyCode::Char(key).into()));
    }

    fn play_until(&mut self, is_last: impl Fn(&Event) -> bool) {
        loop {
            let record = self.future.pop().expect("the event");
            let is_done = is_last(&record.event);
            self.send(Msg::Run(Box::new(record)));
            if is_done {
                return;
            }
        }
    }

    fn play_until_shown(&mut self, text: &str) {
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
    fn assert_shows(&self, text: &str) {
        assert!(ui_text(&self.model).contains(text), "{text}\n{}", ui_text(&self.model));
    }

    fn report(&self) -> String {
        report::markdown(&self.log, report::Detail::Summary)
    }
}

#[test]
fn the_node_decides_whether_a_prediction_is_right() {
    for (output, verdict, result) in [
        (Ok("no\nThe key is private\n"), "✓ As you predicted: no. The key is private.", "1 right"),
        (Ok("yes\nThe key is public\n"), "! You predicted no; it is yes.", "1 wrong"),
        (Ok("maybe\nWho knows\n"), "? Your prediction counts", "1 not observed"),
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
    let mut first = Lab::guided(RunMode::Practice);
    first.press('1');
    let mut next = Lab::new(HEALTHY, RunMode::Practice);
    next.model.lab.earlier = Arc::new(first.model.lab_work());
    next.model.sync();
    next.play_until(|event| *event == Event::Ready);
    next.model.page = PageId::Guided;
    next.show(Step::Certificates);
    next.press('2');
    next.assert_shows("▸ yes");
}

#[test]
fn the_next_step_waits_for_its_question_while_the_last_answer_is_observed() {
    let mut lab = Lab::guided(RunMode::Practice);
    lab.press('2');
    lab.end_step(Step::Certificates);
    lab.show(Step::Install);
    lab.assert_shows("Predict first");
    lab.answer_script(Ok("no\nThe key is private\n"));
    lab.assert_shows("and then install it?");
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

/// A drill in which the student answers `1` to each question, up to the one with this text.
fn drill_until(question: &str) -> Lab {
    let mut lab = Lab::new(DRILL, RunMode::Practice);
    lab.play_until(|event| matches!(event, Event::Judged { .. }));
    lab.model.page = PageId::Drill;
    for text in ["The leader stops.", "Two of five will be down.", "Three of five will be down."] {
        lab.play_until_shown(text);
        if text == question {
            break;
        }
        lab.press('1');
        lab.play_until(|event| matches!(event, Event::Drill { what: DrillEvent::Stopping { .. } }));
    }
    lab
}

#[test]
fn the_drills_client_answers_each_stop() {
    let lab = drill_until("Two of five will be down.");
    lab.assert_shows("✓ As you predicted: yes. icc-etcd-5 took over, and writes work.");
    snapshot("predict-drill", lab.model);

    let mut lab = drill_until("");
    lab.play_until_shown("You predicted");
    lab.assert_shows("! You predicted yes; it is no.");
    lab.assert_shows("writes waited for a quorum.");
    assert!(lab.report().contains("| 2 right, 1 wrong |"), "{}", lab.report());
}

#[test]
fn the_page_does_not_answer_an_open_question() {
    let mut setup = Lab::guided(RunMode::Practice);
    assert_snapshot!("predict-open", ui_text(&setup.model));
    let mut drill = drill_until("The leader stops.");
    for (lab, answer) in
        [(&mut setup, "nobody else may read it"), (&mut drill, "you stop one: safe")]
    {
        for (columns, rows) in [(80, 24), (200, 50)] {
            let screen = draw(&lab.model, columns, rows).backend().to_string();
            assert!(!screen.contains(answer), "{screen}");
        }
        lab.press('1');
        let screen = draw(&lab.model, 200, 50).backend().to_string();
        assert!(screen.contains(answer), "{screen}");
    }
}
