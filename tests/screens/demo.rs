//! The recorded run that ships with quorate: no frame is empty, cut off, or at odds with its caption.

use std::convert::Infallible;

use quorate::{
    export::frames::{RenderOptions, render_frames},
    history::{narration::Narration, run_log_reader::RunLogReader, timeline::Timeline},
    record::Record,
    screen::{
        Model, PageId,
        replay::{self, State},
    },
};

use super::ui_text;

const IDLE_MS: u64 = 4000;
const SAMPLE_INTERVAL_MS: usize = 500;

fn demo() -> RunLogReader {
    RunLogReader::from_bytes(include_bytes!("../../assets/demo/run.ndjson")).expect("a run log")
}

fn narration() -> Narration {
    Narration::parse(include_str!("../../assets/demo/narration.toml")).expect("a narration")
}

/// A frame matches its chapter if it has one of these.
fn evidence(chapter: &str) -> &'static [&'static str] {
    match chapter {
        "preflight" => &["▸ Preflight"],
        "ready" => &["in six steps", "0 of 5 up", "Add icc-etcd-"],
        "lost-data" => &["▸ Preflight", "Add icc-etcd-"],
        "certificates" | "install" | "configure" => &["0 of 5 up"],
        "start" => &["of 5 up"],
        "verify" => &["5 of 5 up"],
        "end" | "Repaired by quorate" => &["PEER ADDRS"],
        // The fault takes a moment to show, and then the machines are checked.
        "Fault: Lose a member's data" => {
            &["Your cluster is up", "Writes still work", "▸ Preflight"]
        }
        "members" => &["There is a quorum."],
        _ => &[],
    }
}

#[track_caller]
fn assert_presentable(chapter: &str, screen: &str) {
    let rows: Vec<_> = screen.lines().map(|row| row.trim_matches(['"', ' '])).collect();
    let body = &rows[2..21];
    assert!(body.iter().filter(|row| !row.is_empty()).count() >= 5, "empty:\n{screen}");
    let is_cut = |word: &str| word.ends_with('…') && word != "…";
    let has_cut = |row: &&str| row.ends_with('…') || row.split(' ').any(is_cut);
    assert!(!rows.iter().any(has_cut), "cut off:\n{screen}");
    let fits = evidence(chapter).iter().any(|text| screen.contains(text));
    assert!(fits, "not about {chapter}:\n{screen}");
}

#[test]
fn every_chapter_has_a_caption_that_fits() {
    let (reader, narration) = (demo(), narration());
    assert_eq!(reader.notes(), Vec::<String>::new());
    let chapters = narration.annotate(reader.chapters());
    assert_eq!(chapters.len(), narration.chapter.len());
    for (chapter, says) in chapters {
        let says = says.unwrap_or_default();
        assert!((1..=76).contains(&says.chars().count()), "{}: {says}", chapter.key);
    }
}

#[test]
fn the_demo_shows_live_progress_then_the_table_a_failure_and_its_repair() {
    let reader = demo();
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(IDLE_MS));
    let mut chapters = narration().annotate(reader.chapters());
    for (chapter, _) in &mut chapters {
        chapter.ms = timeline.to_playback_ms(chapter.ms);
    }
    let first_event_ms = reader.events(0).next_ms().expect("the log").expect("an event");
    let start = State { timeline, first_event_ms, chapters, speed: 100, ..State::default() };
    let mut frames = Vec::new();
    for position_ms in (0..start.length()).step_by(SAMPLE_INTERVAL_MS).chain([start.length()]) {
        let state = State { position_ms, ..start.clone() };
        let chapter = &start.chapters[state.chapter().expect("a chapter")].0.key;
        let (run, _) = reader.seek(state.run_ms());
        let model = Model::default();
        let model = replay::open(model, state, run, true);
        let screen = ui_text(&model);
        assert_presentable(chapter, &screen);
        frames.push((model.page, screen));
    }
    let live = frames.iter().filter(|(page, _)| *page == PageId::Run).count();
    assert!(2 * live > frames.len(), "{live} of {} frames show live progress", frames.len());
    let mut screens = frames.iter().map(|(_, screen)| screen);
    for text in ["install", "PEER ADDRS", "is down.", "4 of 4 up", "Your cluster is up"] {
        assert!(screens.any(|screen| screen.contains(text)), "{text} is missing, or too early");
    }
    let (_, last) = frames.last().expect("a frame");
    assert!(!last.contains(" !") && !last.contains("would refuse"), "a warning:\n{last}");
}

/// The README's picture and the HTML page are made of these frames.
#[test]
fn every_exported_frame_is_presentable() {
    let reader = demo();
    let events: Vec<Record> = reader.events(0).map(|event| event.expect("an event")).collect();
    let options = RenderOptions { frame_interval_ms: 400, ..RenderOptions::default() };
    let mut chapter = String::new();
    let Ok(()) = render_frames(&events, reader.chapters(), &options, |frame| {
        if let Some(last) = frame.chapters.last() {
            chapter.clone_from(&last.key);
        }
        let rows = frame.buffer.content.chunks(80);
        let rows = rows.map(|row| row.iter().map(ratatui::buffer::Cell::symbol).collect());
        assert_presentable(&chapter, &rows.collect::<Vec<String>>().join("\n"));
        Ok::<(), Infallible>(())
    });
    assert_eq!(chapter, reader.chapters().last().expect("a chapter").key);
}
