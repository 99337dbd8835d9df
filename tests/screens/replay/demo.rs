//! The recorded run that ships with quorate: no frame is empty, still, or at odds with its caption.

use std::{convert::Infallible, time::Duration};

use crossterm::event::KeyCode;
use quorate::{
    logic::record::Record,
    runtime::history::{
        chapters::Chapter, excerpt::Excerpt, run_log_reader::RunLogReader, timeline::Timeline,
    },
    ui::{
        export::frames::{RenderOptions, render_frames},
        screen::{Context, Model, Msg, open_replay, replay::State, update},
    },
};
use ratatui::{
    buffer::{Buffer, Cell},
    style::Modifier,
};

use crate::{
    draw,
    shared::demo_frames::{assert_presentable, narration},
};

fn demo() -> RunLogReader {
    RunLogReader::from_bytes(include_bytes!("../../../assets/demo/run.ndjson")).expect("a run log")
}

fn rows(buffer: &Buffer) -> Vec<String> {
    buffer.content.chunks(80).map(|row| row.iter().map(Cell::symbol).collect()).collect()
}

fn chapters(reader: &RunLogReader) -> Vec<Chapter> {
    Excerpt::from(narration()).chapters(reader.chapters(), reader.end_ms()).expect("chapters")
}

fn play(reader: &RunLogReader, chapters: Vec<Chapter>) -> (Timeline, Vec<Chapter>) {
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(2000), &chapters);
    let chapters = timeline.place(chapters);
    (timeline, chapters)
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
    let (timeline, chapters) = play(&reader, chapters(&reader));
    let first_event_ms = reader.events(0).next_ms().expect("the log").expect("an event");
    let start = State { timeline, first_event_ms, chapters, speed: 100, ..State::default() };
    let frame = |position_ms| {
        let state = State { position_ms, ..start.clone() };
        let (run, _) = reader.seek(state.run_ms());
        let model = Model::from(Context { window: (80, 24), ..Context::default() });
        rows(draw(&open_replay(model, state, run, true), 80, 24).backend().buffer())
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

/// A talk that begins with the chapter of this index, paused.
fn talk(first: usize) -> Model {
    let reader = demo();
    let (timeline, chapters) = play(&reader, chapters(&reader).split_off(first));
    let state =
        State { timeline, chapters, speed: 100, pause_at_chapters: true, ..State::default() };
    let (run, _) = reader.seek(state.run_ms());
    open_replay(Model::from(Context { window: (80, 24), ..Context::default() }), state, run, false)
}

#[test]
fn the_first_space_leaves_a_still_picture_but_plays_a_step() {
    let all = chapters(&demo());
    for (title, paused_in) in
        [("quorate", 1), ("Which machines?", 1), ("The plan", 1), ("Install", 0)]
    {
        let mut model = talk(all.iter().position(|chapter| chapter.title == title).expect(title));
        update(&mut model, Msg::Key(KeyCode::Char(' ').into()));
        update(&mut model, Msg::Tick(Duration::from_secs(100)));
        assert_eq!(model.replay.as_ref().and_then(State::chapter), Some(paused_in), "{title}");
    }
}

#[test]
fn the_caption_is_bold() {
    let screen = draw(&talk(0), 80, 24);
    let buffer = screen.backend().buffer();
    let row = rows(buffer).iter().position(|row| row.starts_with(" From bare machines"));
    assert_eq!(buffer.content[row.expect("a caption") * 80 + 1].modifier, Modifier::BOLD);
}
