//! The Drill page and the other actions of the result page. The recorded drill stops the leader and
//! two more members, and their timers restart them.

use crossterm::event::KeyCode;
use quorate::{
    app::report_file::SavedReport,
    logic::{
        record::{Event, Record, RunOutcome, drill::DrillEvent},
        script::Step,
    },
    ui::screen::{
        DrillStep, Effect, Exit, Job, JobError, Model, Msg, PageId, ReplaySource, RunCommand,
        RunMode,
        cluster::pages::cluster,
        exit_summary,
        frame::dialog::Input,
        lab::{
            LabJob, LabResult,
            menu::MenuEntry,
            pages::drill::{DrillAction, choices},
        },
        replay::{LoadedReplay, State},
        update,
    },
};

use crate::{NO_PACKAGES, draw, enter, key, model_at, records, snapshot, ui_text};

pub(crate) const DRILL: &str = include_str!("../../fixtures/screens/drill.ndjson");

/// The result page when it first appears.
fn result() -> Model {
    let mut model = model_at(DRILL, 8_000);
    (model.capabilities.drill, model.capabilities.archive, model.capabilities.rerun) =
        (true, true, true);
    model.capabilities.save = true;
    assert_eq!((&model.mode, model.page), (&RunMode::Practice, PageId::Cluster));
    model
}

/// The Drill page, `ms` milliseconds into the run.
pub(crate) fn drill(ms: u64) -> Model {
    let mut model = result();
    key(&mut model, KeyCode::Enter);
    assert_eq!(model.page, PageId::Drill);
    for record in records(DRILL).filter(|record| record.ms > 8_000 && record.ms <= ms) {
        update(&mut model, Msg::Run(Box::new(record)));
    }
    let now = std::time::Duration::from_millis(model.run.ms);
    update(&mut model, Msg::Tick(now));
    model
}

fn emit(model: &mut Model, what: DrillEvent) {
    let (ms, event) = (model.run.ms + 10, Event::Drill { what });
    update(model, Msg::Run(Box::new(Record::new(ms, event))));
}

#[test]
fn a_stop_is_not_called_safe_while_other_members_are_out() {
    let mut model = drill(13_000);
    assert!(ui_text(&model).contains("you stopped one: safe"), "{}", ui_text(&model));
    let members = &model.run.drill.as_ref().expect("a drill").members;
    let others = members.iter().filter(|member| member.stopped.is_none()).take(2);
    for node in others.map(|member| member.node.clone()).collect::<Vec<_>>() {
        let down = format!(r#"{{"kind":"member","node":"{node}","up":false,"term":0}}"#);
        emit(&mut model, serde_json::from_str(&down).expect("an event"));
    }
    assert!(ui_text(&model).contains("the quorum is at risk"), "{}", ui_text(&model));
}

/// The confirmation dialog for stopping a third member.
pub(crate) fn third_stop_dialog() -> Model {
    let mut model = drill(29_000);
    assert!(
        matches!(choices(&model).as_slice(), [DrillAction::Restart(two), DrillAction::LoseQuorum(_, 2), DrillAction::End]
        if two.len() == 2)
    );
    key(&mut model, KeyCode::Right);
    assert!(enter(&mut model).is_empty(), "it asks first");
    model
}

#[test]
fn a_gap_in_a_bar_with_its_seconds() {
    for (name, ms) in [
        ("drill-choose", 8_000),
        ("drill-gap", 10_900),
        ("drill", 12_000),
        ("drill-no-quorum", 40_000),
        ("drill-by-timer", 86_000),
        ("drill-over", 157_000),
    ] {
        snapshot(name, drill(ms));
    }
    snapshot("drill-beyond", third_stop_dialog());
    snapshot("result-choices", result());
}

#[test]
fn without_a_gap_it_is_told_that_nothing_was_lost() {
    let mut model = drill(12_000);
    let name = model.run.nodes[0].plan.name.clone();
    for what in [
        DrillEvent::Stopping { node: name.clone(), led: false },
        DrillEvent::Stopped { node: name.clone() },
        DrillEvent::Starting { node: name.clone() },
        DrillEvent::Back { node: name.clone(), by_timer: false },
        DrillEvent::Checked { by: name, written: 53, lost: 0, cleaned: true },
        DrillEvent::Ended,
    ] {
        emit(&mut model, what);
    }
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains("All 53 writes were checked. None was lost."), "{screen}");
}

/// Covers each action on the page, and the command that it sends to the engine.
#[test]
fn what_the_drill_asks_for() {
    let mut model = drill(8_000);
    let effects = enter(&mut model);
    let [Effect::Send(RunCommand::Drill(DrillStep::Stop { node, typed: None }))] =
        effects.as_slice()
    else {
        panic!("the leader is stopped");
    };
    assert_eq!(node.as_str(), "icc-etcd-4");
    let mut model = drill(12_000);
    let effects = enter(&mut model);
    assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Drill(DrillStep::RestartAll))]));
    for code in [KeyCode::Esc, KeyCode::Char('q')] {
        let mut model = drill(12_000);
        let effects = update(&mut model, Msg::Key(code.into()));
        assert!(matches!(effects.as_slice(), [Effect::Send(RunCommand::Drill(DrillStep::End))]));
        // The page stays open until all members are back.
        assert_eq!(model.page, PageId::Drill);
        // So does its result.
        emit(&mut model, DrillEvent::Ended);
        assert_eq!(model.page, PageId::Drill);
        enter(&mut model);
        assert_eq!(model.page, PageId::Cluster);
    }
    let mut model = drill(157_000);
    key(&mut model, KeyCode::Esc);
    assert_eq!(model.page, PageId::Cluster);
}

/// Stopping a third member needs practice machines, and its exact name as confirmation.
#[test]
fn a_third_one_wants_its_name() {
    let mut model = third_stop_dialog();
    assert!(model.dialog().is_some_and(|(_, view)| matches!(view.input, Input::Name { .. })));
    "icc-etcd-3".chars().for_each(|ch| key(&mut model, KeyCode::Char(ch)));
    assert!(enter(&mut model).is_empty(), "another name");
    assert!(model.notice.is_some() && !model.dialogs.is_empty());
    key(&mut model, KeyCode::Backspace);
    key(&mut model, KeyCode::Char('2'));
    let effects = enter(&mut model);
    let [Effect::Send(RunCommand::Drill(DrillStep::Stop { node, typed: Some(typed) }))] =
        effects.as_slice()
    else {
        panic!("it is stopped");
    };
    assert_eq!((node.as_str(), typed.as_str()), ("icc-etcd-2", "icc-etcd-2"));
    let mut model = third_stop_dialog();
    key(&mut model, KeyCode::Char('q'));
    key(&mut model, KeyCode::Esc);
    assert!(model.dialogs.is_empty() && model.page == PageId::Drill);
    // A drill never breaks the quorum of the user's own servers.
    let mut model = drill(29_000);
    model.mode = RunMode::Live;
    assert!(matches!(choices(&model).as_slice(), [DrillAction::Restart(_), DrillAction::End]));
    let mut model = result();
    model.mode = RunMode::Live;
    assert!(
        !cluster::choices(&model, &model.live)
            .contains(&cluster::ClusterAction::from(MenuEntry::InjectFault))
    );
}

/// A failed stop is reported, and the member is restarted.
#[test]
fn the_question_about_the_quorum_is_withdrawn_when_a_member_returns() {
    let mut model = third_stop_dialog();
    let stopped = model.run.drill.as_ref().and_then(|drill| drill.stopped().next());
    let node = stopped.expect("a stopped member").node.clone();
    emit(&mut model, DrillEvent::Gap { ms: 1, waited: 1 });
    assert!(ui_text(&model).contains("lose the quorum?"), "{}", ui_text(&model));

    emit(&mut model, DrillEvent::Back { node, by_timer: true });
    let screen = ui_text(&model);
    assert!(
        !screen.contains("lose the quorum?") && screen.contains("A member is back"),
        "{screen}"
    );
}

#[test]
fn a_stop_that_fails_is_told() {
    let mut model = drill(10_100);
    let says = "icc-etcd-4 could not be stopped: it ended with status 1.".to_owned();
    emit(&mut model, DrillEvent::Failed { error: says.clone() });
    let node = "icc-etcd-4".parse().expect("a name");
    emit(&mut model, DrillEvent::Starting { node });
    let screen = draw(&model, 80, 24).backend().to_string();
    assert!(screen.contains(&says) && screen.contains("starting"), "{screen}");
    for size in [(130, 45), (60, 16), (59, 15), (80, 24)] {
        update(&mut model, Msg::Resized(size.0, size.1));
        draw(&model, size.0, size.1);
    }
    // The run ends during the drill.
    let ended = Event::RunEnded {
        ended: RunOutcome::Succeeded,
        continue_with: None,
        has_proved_data_equal: false,
    };
    update(&mut model, Msg::Run(Box::new(Record::new(20_000, ended))));
    update(&mut model, Msg::EngineExited);
    draw(&model, 80, 24);
}

/// A replay of the current run returns to the page that opened it, and no live event is lost.
#[test]
fn the_run_once_more_and_back() {
    let mut model = result();
    crate::select_entry(&mut model, "Replay");
    assert!(matches!(enter(&mut model).as_slice(), [Effect::OpenReplay(ReplaySource::CurrentRun)]));
    let early = model_at(DRILL, 3_000);
    let opened =
        || LoadedReplay { state: State { speed: 100, ..State::default() }, run: early.run.clone() };
    for code in [KeyCode::Esc, KeyCode::Char('q')] {
        update(&mut model, Msg::ReplayLoaded(Ok(Box::new(opened()))));
        assert!(matches!(model.mode, RunMode::Replay(_)) && model.parent.is_some());
        update(&mut model, Msg::Resized(100, 30));
        let marked = Event::Marked { text: "x".to_owned() };
        update(&mut model, Msg::Run(Box::new(Record::new(9_999, marked))));
        assert!(model.run.ms < 9_999);
        let effects = update(&mut model, Msg::Key(code.into()));
        assert!(effects.is_empty(), "the run is not left");
        assert_eq!((model.page, model.run.ms, model.window), (PageId::Cluster, 9_999, (100, 30)));
    }
    update(&mut model, Msg::ReplayLoaded(Ok(Box::new(opened()))));
    let effects = update(&mut model, Msg::Terminate);
    assert!(matches!(effects.as_slice(), [Effect::Send(_), Effect::Exit(Exit::Terminated)]));
    assert!(model.succeeded(), "how the run ended, not the one that was shown");
    update(&mut model, Msg::ReplayLoaded(Err(JobError::new("no log"))));
    assert_eq!(model.notice.as_deref(), Some("Cannot show it: no log."));
}

#[test]
fn a_report_is_written_and_where_is_said() {
    let mut model = result();
    crate::select_entry(&mut model, "Report");
    assert!(matches!(enter(&mut model).as_slice(), [Effect::Job(Job::Lab(LabJob::Report))]));
    let saved = SavedReport {
        path: "/root/quorate-report-1.md".into(),
        unanswered: Some(7),
        lacks_name: false,
    };
    update(&mut model, Msg::Done(LabResult::ReportWritten(Ok(saved)).into()));
    assert!(
        draw(&model, 80, 24)
            .backend()
            .to_string()
            .contains("7 questions to answer. Report saved: /root/quorate-report-1.md")
    );
}

/// After a failure on practice machines, the demo is offered from the failed step.
#[test]
fn how_it_goes_when_it_goes_well() {
    let mut model = model_at(NO_PACKAGES, u64::MAX);
    model.capabilities.archive = true;
    model.mode = RunMode::Live;
    assert!(!draw(&model, 80, 24).backend().to_string().contains("See this step succeed"));
    model.mode = RunMode::Practice;
    for _ in 0..6 {
        if ui_text(&model).contains("Enter watch") {
            break;
        }
        key(&mut model, KeyCode::Down);
    }
    let effects = enter(&mut model);
    assert!(matches!(
        effects.as_slice(),
        [Effect::OpenReplay(ReplaySource::Recorded(Step::Install))]
    ));
    snapshot("failure-practice", model);
}

/// The exit summary shows the result from before the drill.
#[test]
fn the_farewell_after_a_drill() {
    let model = drill(u64::MAX);
    let lines = exit_summary::lines(&model).join("\n");
    assert!(lines.contains("healthy: 5 of 5"), "{lines}");
}

#[test]
fn the_gaps_have_a_legend_and_a_second_visit_shows_no_old_results() {
    let mut model = drill(160_000);
    let screen = crate::ui_text(&model);
    assert!(screen.contains("no answer") && screen.contains("None was lost"), "{screen}");
    key(&mut model, KeyCode::Esc);
    key(&mut model, KeyCode::Enter);
    let screen = crate::ui_text(&model);
    assert!(screen.contains("▸ Stop icc-etcd-1") && screen.contains("▸ choose"), "{screen}");
    assert!(!screen.contains("was lost") && !screen.contains(" ok, "), "{screen}");
}

#[test]
fn the_drill_fills_a_large_window() {
    for ms in [8_000, 12_000] {
        let model = drill(ms);
        for height in 30..=50 {
            let screen = draw(&model, 120, height).backend().to_string();
            let empty = screen.lines().filter(|row| row.trim_matches(['"', ' ']).is_empty());
            assert!(empty.count() <= 3, "{screen}");
        }
    }
}
