//! The replay screen.

use crossterm::event::KeyCode;
use proptest::prelude::*;
use quorate::{
    logic::{
        record::{Event, PageView, Record},
        run_view::RunView,
        script::Step,
    },
    runtime::history::{run_log_reader::RunLogReader, timeline::Timeline},
    ui::screen::{
        Effect, Model, Msg, Overlay, PageId, follow_replay, open_replay,
        replay::{self, SeekResult, State, StateUpdate},
        update,
        wizard::answers::etcd::Setting,
    },
};

use crate::{AGREES, FOREIGN_DATA, HEALTHY, NO_PACKAGES, key, shared::sweep, snapshot, ui_text};

pub(crate) const BY_HAND: &str = include_str!("../../fixtures/screens/by-hand.ndjson");
const DRILL: &str = include_str!("../../fixtures/screens/drill.ndjson");

/// A replay of `log`, at `ms` milliseconds.
pub(crate) fn replayed(log: &'static str, ms: u64) -> Model {
    let reader = RunLogReader::from_bytes(log.as_bytes()).expect("a run log");
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(2000), &[]);
    let chapters = reader.chapters().to_vec();
    let (run, mut events) = reader.seek(ms);
    let next_ms = events.next_ms().expect("the log");
    let at = timeline.to_playback_ms(ms.min(reader.end_ms()));
    let state =
        State { timeline, chapters, position_ms: at, speed: 100, next_ms, ..State::default() };
    open_replay(Model::default(), state, run, false)
}

#[test]
fn a_run_shown_again() {
    snapshot("replay", replayed(HEALTHY, 7140));
    let mut model = replayed(HEALTHY, 7140);
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Char('w'));
    snapshot("replay-why", model);
}

/// The log records the checks of a step done by hand, and `v` shows them.
#[test]
fn what_was_looked_at_by_hand_can_be_looked_at_again() {
    let v = KeyCode::Char('v');
    let mut model = replayed(BY_HAND, 2819);
    key(&mut model, v);
    assert_eq!(model.overlay, None, "nothing is done by hand on this page");
    let node = "icc-etcd-1".parse().expect("a name");
    let looked =
        PageView { node, step: Step::Install, guided: true, by_hand: true, leads_chapters: false };
    model.run.apply(&Record::new(2819, Event::Viewed(looked)));
    follow_replay(&mut model);
    key(&mut model, v);
    assert_eq!(model.overlay, Some(Overlay::Checks));
    snapshot("replay-looked", model);
}

/// Stands in for the thread that reads the log.
fn read(reader: &RunLogReader, model: &mut Model, effects: Vec<Effect>) {
    for effect in effects {
        let Effect::Seek { to_ms } = effect else { continue };
        let (run, mut events) = reader.seek(to_ms);
        let next_ms = events.next_ms().expect("the log");
        let reel = SeekResult { to_ms, update: StateUpdate::Replace(Box::new(run)), next_ms };
        assert!(update(model, Msg::SeekDone(Box::new(reel))).is_empty());
    }
}

/// Playing and seeking must give the same screen. Uses the keys of a presentation remote.
#[test]
fn playing_to_a_moment_is_seeking_to_it() {
    let reader = RunLogReader::from_bytes(HEALTHY.as_bytes()).expect("a run log");
    let mut playing = replayed(HEALTHY, 0);
    let press = |model: &mut Model, code: KeyCode| {
        let effects = update(model, Msg::Key(code.into()));
        read(&reader, model, effects);
    };
    press(&mut playing, KeyCode::Char(' '));
    for ms in (0..9000).step_by(170) {
        let effects = update(&mut playing, Msg::Tick(std::time::Duration::from_millis(ms)));
        read(&reader, &mut playing, effects);
        let state = playing.replay.as_ref().expect("a replay");
        let (run_ms, done) = (state.run_ms(), state.playing_since.is_none());
        assert!(playing.run == reader.state_at(run_ms), "at {ms}");
        let mut sought = replayed(HEALTHY, run_ms);
        sought.replay.as_mut().expect("a replay").playing_since = state.playing_since;
        assert_eq!(ui_text(&playing), ui_text(&sought), "at {ms}");
        assert_eq!(done, run_ms == reader.end_ms(), "at {ms}");
    }
    assert_eq!(playing.page, PageId::Cluster);
    press(&mut playing, KeyCode::PageUp);
    press(&mut playing, KeyCode::PageUp);
    assert!(ui_text(&playing).contains("▸ Start"), "{}", ui_text(&playing));
    assert_eq!(playing.page, PageId::Run);
    press(&mut playing, KeyCode::Home);
    assert_eq!(playing.run, reader.state_at(0));
    press(&mut playing, KeyCode::End);
    assert_eq!(playing.page, PageId::Cluster);
    assert_eq!(playing.redraw_after(), None, "nothing is drawn while it is paused");
}

/// A viewer's action: a wait in milliseconds, or a key.
fn viewer_action() -> impl Strategy<Value = (u64, Option<KeyCode>)> {
    let keys = [
        KeyCode::Char(' '),
        KeyCode::Char('+'),
        KeyCode::Char('-'),
        KeyCode::Left,
        KeyCode::Right,
        KeyCode::PageUp,
        KeyCode::PageDown,
        KeyCode::Home,
        KeyCode::End,
    ];
    (1..4000_u64, prop::option::of(prop::sample::select(keys.to_vec())))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: if sweep::is_full() { 12 } else { 3 }, failure_persistence: None, ..ProptestConfig::default() })]

    /// After any sequence of actions, the state reflects all events so far, and the screen equals
    /// that of a direct seek.
    #[test]
    fn any_way_to_a_moment_leads_to_the_same_screen(
        which in 0..6_usize,
        deeds in prop::collection::vec(viewer_action(), 1..25),
    ) {
        let log = [HEALTHY, NO_PACKAGES, FOREIGN_DATA, AGREES, BY_HAND, DRILL][which];
        let tape = RunLogReader::from_bytes(log.as_bytes()).expect("a run log");
        let events: Vec<Record> =
            crate::records(log).collect();
        let mut model = replayed(log, 0);
        let mut now = 0;
        for (after, code) in deeds {
            now += after;
            let tick = Msg::Tick(std::time::Duration::from_millis(now));
            let effects = update(&mut model, tick);
            read(&tape, &mut model, effects);
            if let Some(code) = code {
                let effects = update(&mut model, Msg::Key(code.into()));
                read(&tape, &mut model, effects);
            }
            let state = model.replay.clone().expect("a replay");
            let mut played = RunView::default();
            for record in events.iter().filter(|record| record.ms <= state.run_ms()) {
                played.apply(record);
            }
            prop_assert!(model.run == played, "at {} of {which}", state.run_ms());
            let mut sought = replayed(log, state.run_ms());
            (sought.replay, sought.now, sought.notice) = (Some(state), model.now, model.notice.clone());
            prop_assert_eq!(ui_text(&model), ui_text(&sought));
        }
    }
}

#[test]
fn a_talk_stops_at_every_chapter() {
    let reader = RunLogReader::from_bytes(HEALTHY.as_bytes()).expect("a run log");
    let mut model = replayed(HEALTHY, 0);
    model.replay.as_mut().expect("a replay").pause_at_chapters = true;
    let (mut stops, mut now) = (0, 0);
    while model.page != PageId::Cluster && now < 60_000 {
        let effects = update(&mut model, Msg::Key(KeyCode::Char(' ').into()));
        read(&reader, &mut model, effects);
        while model.replay.as_ref().is_some_and(|replay| replay.playing_since.is_some()) {
            now += 33;
            let tick = Msg::Tick(std::time::Duration::from_millis(now));
            let effects = update(&mut model, tick);
            read(&reader, &mut model, effects);
        }
        stops += 1;
    }
    // Preflight, the review, four steps, the quorum, Verify and the result.
    assert_eq!((model.page, stops), (PageId::Cluster, 9));
}

#[test]
fn the_help_tells_the_playback_keys_apart() {
    let mut model = replayed(HEALTHY, 7140);
    key(&mut model, KeyCode::Char('?'));
    let screen = crate::words(&ui_text(&model));
    for text in ["← back 5 s", "→ forward 5 s", "+ faster", "- slower"] {
        assert!(screen.contains(text), "{text}\n{screen}");
    }
}

#[test]
fn the_wizards_pages_are_replayed_as_they_were_answered_but_without_a_password() {
    let mut wizard = crate::wizard::navigation::etcd();
    wizard.answers.etcd.field_mut(Setting::Name).set("on-stage");
    wizard.answers.etcd.field_mut(Setting::Source).set("https://me:secret@m.example");
    let nodes = &["╭ Machines", "198.18.30.32", "icc-etcd-1", "✓ Debian 12", "5 members"];
    let etcd = &["╭ Settings", "on-stage", "https://m.example", "18 GB", "▸ Kubernetes"];
    let mut model = replayed(HEALTHY, 0);
    let entries = replay::wizard::entries(&wizard, &wizard.answers);
    assert!(entries.len() == 2 && !format!("{entries:?}").contains("secret"));
    for (entry, texts) in entries.into_iter().zip([nodes, etcd]) {
        model.run.apply(&Record::new(0, entry));
        follow_replay(&mut model);
        let screen = crate::draw(&model, 80, 40).backend().to_string();
        assert!(texts.iter().all(|text| screen.contains(text)), "{screen}");
    }
}
