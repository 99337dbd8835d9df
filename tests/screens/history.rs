//! The cluster's history, and what a recording shows in place of live readings and keys.

use std::convert::Infallible;

use quorate::{
    logic::{
        record::Record,
        run_view::{
            cluster::{ClusterHealth, MemberState},
            history::{MAX_MOMENTS, Transition},
        },
    },
    ui::export::frames::{RenderOptions, render_frames},
};
use ratatui::buffer::Cell;

use super::{
    NO_PACKAGES, draw,
    drill::DRILL,
    model_at,
    progress::REPAIR,
    replay::{BY_HAND, replayed},
    save_pictures,
};

const DEMO: &str = include_str!("../fixtures/screens/earlier-demo.ndjson");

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
        let events: Vec<Record> =
            log.lines().map(|line| serde_json::from_str(line).expect("a record")).collect();
        let options = RenderOptions { columns, rows, frame_interval_ms: 700, ..Default::default() };
        let Ok(()) = render_frames(&events, &[], &options, |frame| {
            let screen: String = frame.buffer.content.iter().map(Cell::symbol).collect();
            let offer = offers.iter().find(|offer| screen.contains(**offer));
            assert_eq!(offer, None, "{:?}", frame.buffer);
            Ok::<(), Infallible>(())
        });
    }
}
