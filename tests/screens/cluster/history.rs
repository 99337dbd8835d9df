//! The cluster's history, and what a recording shows in place of live readings and keys.

use std::convert::Infallible;

use quorate::{
    logic::{
        record::{Event, Intent, Record},
        run_view::{
            cluster::{ClusterHealth, MemberState},
            history::{MAX_MOMENTS, Transition},
        },
    },
    ui::{
        export::frames::{RenderOptions, render_frames},
        screen::{Model, Overlay},
    },
};
use ratatui::buffer::Cell;

use crate::{
    NO_PACKAGES, draw,
    lab::drill::DRILL,
    model_at,
    replay::playback::{BY_HAND, replayed},
    run::progress::REPAIR,
    save_pictures,
};

const DEMO: &str = include_str!("../../fixtures/screens/earlier-demo.ndjson");

#[test]
fn the_history_of_a_drill_has_the_stop_the_election_and_the_return() {
    let model = model_at(DRILL, u64::MAX);
    let transitions: Vec<_> = model.run.history.transitions().into_iter().map(|(_, t)| t).collect();
    let stop = Transition::Member("icc-etcd-4", MemberState::Down);
    let stop = transitions.iter().position(|transition| *transition == stop).expect("the stop");
    let (before, after) = transitions.split_at(stop);
    assert!(before.contains(&Transition::Leader("icc-etcd-4")), "{before:?}");
    assert!(after.contains(&Transition::Health(ClusterHealth::Degraded)), "{after:?}");
    assert!(after.iter().any(|t| matches!(t, Transition::Leader(name) if *name != "icc-etcd-4")));
    assert!(after.contains(&Transition::Member("icc-etcd-4", MemberState::Up)), "{after:?}");
}

#[test]
fn the_history_has_a_fixed_size() {
    let mut model = model_at(DRILL, 8_000);
    for ms in 0..3 * MAX_MOMENTS {
        let what =
            format!(r#"{{"kind":"member","node":"icc-etcd-1","up":{},"term":2}}"#, ms % 2 == 0);
        let line = format!(r#"{{"ms":{ms},"event":{{"is":"drill","what":{what}}}}}"#);
        model.run.apply(&serde_json::from_str(&line).expect("a record"));
    }
    assert_eq!(model.run.history.moments().len(), MAX_MOMENTS);
}

#[test]
fn a_replay_shows_the_timeline_in_place_of_the_charts() {
    let model = replayed(DEMO, u64::MAX);
    save_pictures("replay-end", &model);
    let large = draw(&model, 200, 50).backend().to_string();
    for text in ["╭ Timeline", "××", "▆▆", "╭ What happened", " is down", " is a learner"]
    {
        assert!(large.contains(text), "{text}\n{large}");
    }
}

#[test]
fn a_change_in_a_large_window_has_the_member_table() {
    let screen = draw(&model_at(REPAIR, 6000), 120, 36).backend().to_string();
    assert!(screen.contains("step 4 of 6") && screen.contains("PEER ADDRS"), "{screen}");
}

#[test]
fn an_export_offers_no_menu_and_no_key() {
    let offers = [
        "Press ",
        "press ",
        " shows all",
        "w: more",
        "F2",
        "Run all",
        "Run it on",
        "Let quorate do it",
        "Leave",
        "Make changes",
        "Check again",
        "End the drill",
        "opens a shell",
        "; d shows",
    ];
    for (log, columns, rows) in
        [(DEMO, 80, 24), (DEMO, 120, 40), (NO_PACKAGES, 80, 24), (BY_HAND, 80, 24)]
    {
        let events: Vec<Record> = crate::records(log).collect();
        let options = RenderOptions { columns, rows, frame_interval_ms: 700, ..Default::default() };
        let Ok(()) = render_frames(&events, &[], &options, |frame| {
            let screen: String = frame.buffer.content.iter().map(Cell::symbol).collect();
            let offer = offers.iter().find(|offer| screen.contains(**offer));
            assert_eq!(offer, None, "{:?}", frame.buffer);
            Ok::<(), Infallible>(())
        });
    }
}

/// When the demo's second run, a repair, begins.
const REPAIR_MS: u64 = 28_889;

fn demo_records() -> impl Iterator<Item = Record> {
    crate::records(DEMO)
}

/// The lines of *What happened*, with their times.
fn events(mut model: Model) -> Vec<String> {
    model.overlay = Some(Overlay::Vitals);
    let screen = draw(&model, 100, 150).backend().to_string();
    let rows = screen.lines().skip_while(|row| !row.contains("What happened"));
    rows.filter(|row| row.contains(" 08:")).map(str::to_owned).collect()
}

#[test]
fn a_drill_and_a_repair_only_append_to_what_happened() {
    let verdict = demo_records().find(|record| matches!(record.event, Event::Judged { .. }));
    let [setup, drill, repair] = [verdict.expect("a verdict").ms, REPAIR_MS - 1, u64::MAX]
        .map(|ms| events(replayed(DEMO, ms)));

    assert!(setup.concat().contains("writes work"), "{setup:#?}");
    assert!(drill.starts_with(&setup) && repair.starts_with(&drill), "{drill:#?}\n{repair:#?}");
    assert_eq!(repair.concat().matches("writes work").count(), 2, "{repair:#?}");
    assert!(!repair.concat().contains("the cluster is starting"), "{repair:#?}");
}

#[test]
fn a_live_run_with_its_own_clock_has_the_history_of_the_replay() {
    let mut live = Model::default();
    live.run.history = replayed(DEMO, REPAIR_MS - 1).cx.run.history;
    for mut record in demo_records().filter(|record| record.ms >= REPAIR_MS) {
        record.ms -= 28_000;
        if let Event::RunStarted(started) = &mut record.event {
            started.at = "2026-12-26T08:38:45Z".to_owned();
        }
        live.run.apply(&record);
    }
    assert_eq!(events(live), events(replayed(DEMO, u64::MAX)));
}

#[test]
fn only_a_reset_begins_a_new_history() {
    for intent in [Intent::Up, Intent::Check, Intent::Reset] {
        let mut run = model_at(DRILL, u64::MAX).cx.run;
        let mut started = run.started.clone().expect("a run");
        started.intent = intent;
        run.apply(&Record::new(run.ms, Event::RunStarted(Box::new(started))));
        assert_eq!(run.history.moments().is_empty(), intent == Intent::Reset);
    }
}
