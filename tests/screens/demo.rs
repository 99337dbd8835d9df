//! The recorded run that ships with quorate: no frame is empty, still, or at odds with its caption.

use std::convert::Infallible;

use quorate::{
    logic::record::Record,
    runtime::history::{
        chapters::Chapter, excerpt::Excerpt, run_log_reader::RunLogReader, timeline::Timeline,
    },
    ui::{
        export::frames::{RenderOptions, render_frames},
        screen::{
            Context, Model,
            replay::{self, State},
        },
    },
};
use ratatui::buffer::{Buffer, Cell};

use super::draw;
use crate::shared::demo_frames::{assert_presentable, narration};

fn demo() -> RunLogReader {
    RunLogReader::from_bytes(include_bytes!("../../assets/demo/run.ndjson")).expect("a run log")
}

fn rows(buffer: &Buffer) -> Vec<String> {
    buffer.content.chunks(80).map(|row| row.iter().map(Cell::symbol).collect()).collect()
}

fn chapters(reader: &RunLogReader) -> Vec<Chapter> {
    Excerpt::from(narration()).chapters(reader.chapters(), reader.end_ms()).expect("chapters")
}

#[test]
fn every_chapter_has_a_caption() {
    let reader = demo();
    assert_eq!(reader.notes(), Vec::<String>::new());
    assert_eq!(chapters(&reader).iter().find(|chapter| chapter.caption.is_none()), None);
}

#[test]
fn every_second_of_the_replay_is_presentable() {
    let reader = demo();
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(2000));
    let (timeline, chapters) = timeline.with_chapters(chapters(&reader));
    let first_event_ms = reader.events(0).next_ms().expect("the log").expect("an event");
    let start = State { timeline, first_event_ms, chapters, speed: 100, ..State::default() };
    let frame = |position_ms| {
        let state = State { position_ms, ..start.clone() };
        let (run, _) = reader.seek(state.run_ms());
        let model = Model::from(Context { window: (80, 24), ..Context::default() });
        rows(draw(&replay::open(model, state, run, true), 80, 24).backend().buffer())
    };
    let frames: Vec<_> = (0..=start.length()).step_by(1000).map(frame).collect();
    assert_presentable(&frames);
    let last = frames.last().expect("a frame").join("\n");
    assert!(last.contains("HEALTHY") && !last.contains(" ! "), "a warning:\n{last}");
}

/// The README's picture is made of these frames.
#[test]
fn every_second_of_the_picture_is_presentable() {
    let reader = demo();
    let events: Vec<Record> = reader.events(0).map(|event| event.expect("an event")).collect();
    let options = RenderOptions { frame_interval_ms: 400, ..RenderOptions::default() };
    let (chapters, mut frames) = (chapters(&reader), Vec::new());
    let Ok(()) = render_frames(&events, &chapters, &options, |frame| {
        frames.push((frame.at_ms, rows(frame.buffer)));
        Ok::<(), Infallible>(())
    });
    let (end_ms, _) = frames.last().expect("a frame");
    let shown_at =
        |ms| frames.iter().rfind(|(at_ms, _)| *at_ms <= ms).unwrap_or(&frames[0]).1.clone();
    assert_presentable(&(0..end_ms + 1000).step_by(1000).map(shown_at).collect::<Vec<_>>());
}
