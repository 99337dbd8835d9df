//! The page of the network split. In the recorded one, etcd 3.4 has five members.

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        record::{
            Event, Record,
            drill::{
                DrillEvent,
                split::{Examination, SplitEvent},
            },
        },
        survey::journal::Topic,
        training::course::Course,
    },
    ui::screen::{
        DrillStep, Effect, Job, Model, Msg, PageId, RunCommand, RunMode,
        cluster::ClusterJob,
        lab::{LabJob, LabResult, pages::split::Split},
        update,
    },
};

use super::{drill::drill, predictions::Lab};
use crate::{assert_shows, enter, key, press, snapshot, ui_text};

const SPLIT: &str = include_str!("../../fixtures/screens/split.ndjson");

/// The page before the split. The log's own predictions are left out.
fn open() -> Lab {
    let lines = SPLIT.lines().filter(|line| !line.contains(r#""is":"prediction""#));
    let mut lab = Lab::new(&lines.collect::<Vec<_>>().join("\n"), RunMode::Practice);
    lab.model.capabilities.drill = true;
    lab.play_until(|event| matches!(event, Event::Judged { .. }));
    for code in [KeyCode::Enter, KeyCode::Right, KeyCode::Enter] {
        lab.send(Msg::Key(code.into()));
    }
    assert_eq!(lab.model.page, PageId::Split);
    lab
}

fn play_to(lab: &mut Lab, is_last: fn(&SplitEvent) -> bool) {
    lab.play_until(
        |event| matches!(event, Event::Drill { what: DrillEvent::Split(what) } if is_last(what)),
    );
}

fn after(is_last: fn(&SplitEvent) -> bool) -> Lab {
    let mut lab = open();
    lab.press('2');
    play_to(&mut lab, is_last);
    lab
}

fn timed_out() -> Lab {
    let mut lab = after(|event| matches!(event, SplitEvent::WriteEnded { .. }));
    lab.play_until_shown("✗ times out");
    lab
}

fn emit(lab: &mut Lab, event: SplitEvent) {
    let record = Record::new(lab.model.run.ms + 10, Event::Drill { what: event.into() });
    lab.send(Msg::Run(Box::new(record)));
}

pub(crate) fn states() -> Vec<Model> {
    let examined = after(|event| matches!(event, SplitEvent::Examined(_)));
    [open(), timed_out(), examined].map(|lab| lab.model).into()
}

fn steps(effects: Vec<Effect>) -> Vec<DrillStep> {
    let step = |effect| match effect {
        Effect::Send(RunCommand::Drill(step)) => Some(step),
        _ => None,
    };
    effects.into_iter().filter_map(step).collect()
}

/// Makes the machines a university's.
fn on_own_machines(mut model: Model) -> Model {
    model.mode = RunMode::Live;
    model.run.course = Some(Course::handout().syllabus.clone());
    model
}

fn type_text(model: &mut Model, text: &str) {
    text.chars().for_each(|ch| key(model, KeyCode::Char(ch)));
}

#[test]
fn before_during_and_after() {
    for (name, model) in ["split-choose", "split", "split-examined"].into_iter().zip(states()) {
        snapshot(name, model);
    }
}

#[test]
fn the_page_answers_the_prediction_only_once_the_cluster_has() {
    let mut lab = open();
    lab.assert_shows("PREDICT  Can the old leader still write?");
    lab.press('w');
    lab.assert_shows("Predict first");
    lab.press('w');
    let screen = ui_text(&lab.model);
    assert!(!screen.contains("quorum") && !screen.contains("majority"), "{screen}");

    lab.press('1');
    play_to(&mut lab, |event| matches!(event, SplitEvent::WriteSent { .. }));
    lab.assert_shows("▸ yes");
    play_to(&mut lab, |event| matches!(event, SplitEvent::WriteEnded { .. }));
    lab.assert_shows("Can the old leader still write? ! No; you predicted yes.");
    // A wrong answer leaves the story its rows.
    lab.assert_shows("you split the network");
    assert!(lab.report().contains("| 1 wrong |"), "{}", lab.report());
}

#[test]
fn a_split_that_is_healed_before_the_write_ends_grades_nothing() {
    let mut lab = after(|event| matches!(event, SplitEvent::WriteSent { .. }));
    emit(&mut lab, SplitEvent::Healing { by_node: false });
    lab.assert_shows("It counts, but is not graded.");
    lab.assert_shows("The split ended before the write had its answer.");
}

#[test]
fn a_write_that_the_healing_has_overtaken_is_not_told_as_one_of_the_split() {
    let mut lab = after(|event| *event == SplitEvent::Cutting);
    emit(&mut lab, SplitEvent::Healing { by_node: false });
    emit(&mut lab, SplitEvent::WriteSent { to_leader: true });
    emit(&mut lab, SplitEvent::Examined(Examination { has_old_write: true, written: 9, lost: 0 }));
    let screen = ui_text(&lab.model);
    assert!(screen.contains("─ election ─ ✓ heal") && !screen.contains("a write"), "{screen}");
}

#[test]
fn a_second_enter_does_not_call_the_split_off() {
    let mut lab = after(|event| matches!(event, SplitEvent::Preparing(_)));
    assert_eq!(steps(enter(&mut lab.model)), []);
    assert_eq!(steps(press(&mut lab.model, KeyCode::Esc)), [DrillStep::End]);
}

#[test]
fn a_local_read_is_stale_until_the_old_leader_has_caught_up() {
    let mut lab = after(|event| *event == SplitEvent::Healed);
    lab.assert_shows("which is stale");
    play_to(&mut lab, |event| matches!(event, SplitEvent::Examined(_)));
    assert!(!ui_text(&lab.model).contains("stale"), "{}", ui_text(&lab.model));
}

#[test]
fn the_result_is_the_one_that_was_looked_up() {
    for (has_old_write, lost, headline, clause) in [
        (false, 0, "The write that timed out is gone", "no majority had stored it"),
        (true, 0, "No acknowledged write was lost.", "was applied after all"),
        (false, 2, "2 of 90 acknowledged writes were LOST.", "no majority had stored it"),
    ] {
        let mut lab = after(|event| *event == SplitEvent::Healed);
        emit(&mut lab, SplitEvent::Examined(Examination { has_old_write, written: 90, lost }));
        assert_shows(&lab.model, headline);
        assert_shows(&lab.model, clause);
        assert!(lab.report().contains(clause), "{}", lab.report());
    }
}

#[test]
fn enter_splits_and_heals_and_esc_ends_the_drill() {
    assert!(matches!(steps(enter(&mut open().model))[..], [DrillStep::Split(_)]));
    assert_eq!(steps(enter(&mut timed_out().model)), [DrillStep::Heal]);
    for code in [KeyCode::Esc, KeyCode::Char('q')] {
        assert_eq!(steps(press(&mut timed_out().model, code)), [DrillStep::End]);
    }
}

#[test]
fn own_machines_are_split_after_one_question_and_never_outside_a_lab() {
    let mut model = on_own_machines(open().model);
    model.pages.lab.split = Split::default();
    key(&mut model, KeyCode::Right);
    assert_eq!(steps(enter(&mut model)), []);
    assert_shows(&model, "Are these machines disposable?");
    assert_eq!(steps(enter(&mut model)), []);

    type_text(&mut model, "practice");
    let effects = enter(&mut model);
    assert!(effects.iter().any(|e| matches!(e, Effect::Job(Job::Lab(LabJob::RememberDisposable)))));
    assert!(matches!(steps(effects)[..], [DrillStep::AllowBreaking, DrillStep::Split(_)]));
    assert!(matches!(steps(enter(&mut model))[..], [DrillStep::Split(_)]), "it asks once");

    let mut model = drill(8_000);
    assert_shows(&model, "Split the network");
    (model.mode, model.run.course) = (RunMode::Live, None);
    assert!(!ui_text(&model).contains("Split"), "{}", ui_text(&model));
}

#[test]
fn the_third_stop_on_own_machines_asks_unless_an_earlier_visit_has() {
    for is_confirmed in [false, true] {
        let mut model = on_own_machines(drill(29_000));
        assert_shows(&model, "Take your time.");
        if is_confirmed {
            let effects = update(&mut model, Msg::Done(LabResult::Disposable.into()));
            assert_eq!(steps(effects), [DrillStep::AllowBreaking]);
        }
        key(&mut model, KeyCode::Right);
        enter(&mut model);
        if !is_confirmed {
            assert_shows(&model, "Are these machines disposable?");
            type_text(&mut model, "practice");
            assert_eq!(steps(enter(&mut model)), [DrillStep::AllowBreaking]);
        }
        assert_shows(&model, "Stop another member and lose the quorum?");
    }
}

#[test]
fn the_journal_of_a_drill_is_that_of_the_member_that_has_won_the_election() {
    let mut model = drill(12_000);
    let seen = model.run.drill.as_ref().and_then(|drill| drill.leads.clone()).expect("a leader");
    model.node = 3;
    assert_eq!(model.selected().map(|node| node.plan.name.as_str()), Some("icc-etcd-4"));
    (model.capabilities.refresh, model.window) = (true, (120, 40));

    let now = model.now;
    let read = update(&mut model, Msg::Tick(now)).into_iter().find_map(|effect| match effect {
        Effect::Job(Job::Cluster(ClusterJob::ReadJournal { node, topic, .. })) => {
            Some((node, topic))
        }
        _ => None,
    });
    assert_eq!(read, Some((seen.0, Topic::Elections)));
}
