//! Replays a run. A background thread reads the log up to the position that the screen requests.

use std::{
    io,
    sync::mpsc::{Receiver, RecvTimeoutError, Sender, SyncSender, TryRecvError, channel},
    thread,
    time::Duration,
};

use super::Session;
use crate::{
    event::{RunState, Stamped},
    history::{
        narration::Narration,
        run_log_reader::{Chapter, Events, RunLogReader},
        timeline::Timeline,
    },
    screen::{
        Effect, Exit, Model, Msg, replay,
        replay::{SeekResult, State, StateUpdate, nested::LoadedReplay},
        view,
    },
};

/// How often to check a growing log.
const FOLLOW_INTERVAL: Duration = Duration::from_millis(250);
/// With more new events than this, a replay jumps to the new state at once.
const MAX_BATCH_EVENTS: usize = 4000;
/// How many events of a long log to read before checking whether the user wants to seek.
const READ_AHEAD_EVENTS: usize = 10_000;

#[derive(Clone, Debug, Default)]
pub struct ReplayOptions {
    pub narration: Narration,
    /// Longer pauses are cut to this, in milliseconds.
    pub max_idle_ms: Option<u64>,
    /// In percent of the original speed.
    pub speed_percent: u32,
    /// Pause at the start of each chapter.
    pub pause_at_chapters: bool,
    /// The log is still being written.
    pub follow: bool,
    /// The key of the chapter to begin with, instead of the start.
    pub start_chapter: Option<String>,
}

impl ReplayOptions {
    fn timeline(&self, reader: &RunLogReader) -> (Timeline, Vec<(Chapter, Option<String>)>) {
        let idle = self.max_idle_ms.filter(|_| !self.follow);
        let timeline = Timeline::new(reader.gaps(), reader.end_ms(), idle);
        let mut chapters = self.narration.annotate(reader.chapters());
        for (chapter, _) in &mut chapters {
            chapter.ms = timeline.to_playback_ms(chapter.ms);
        }
        (timeline, chapters)
    }
}

/// Replays a run until the viewer leaves.
///
/// # Errors
/// If the terminal cannot be set up or written to.
pub fn replay(
    session: &mut Session,
    model: Model,
    mut reader: RunLogReader,
    showing: &ReplayOptions,
) -> io::Result<Exit> {
    let (state, run, mut events) = initial_state(&reader, showing)?;
    let (follows, stops, position_ms) = (state.following, state.pause_at_chapters, state.run_ms());
    let mut model = replay::open(model, state, run, !stops);
    let notes = reader.notes().join(" ");
    if !notes.is_empty() && !follows && reader.is_fully_indexed() {
        model.notice = Some(notes);
    }
    let (seek_tx, seek_rx) = channel();
    let showing = showing.clone();
    let start_threads = move |messages: &SyncSender<Msg>| {
        let messages = messages.clone();
        thread::Builder::new().name("tape".to_owned()).spawn(move || {
            // `None` only means that the screen is closed.
            let _ = if follows {
                follow(&mut reader, &mut events, &showing, &seek_rx, &messages)
            } else {
                serve_seeks(&mut reader, (position_ms, events), &showing, &seek_rx, &messages)
            };
        })?;
        Ok(())
    };
    session.show(&mut model, view, start_threads, |effect, _| {
        if let Effect::Seek { to_ms } = effect {
            // The send fails once the thread has ended.
            let _ = seek_tx.send(to_ms);
        }
    })
}

/// Builds the initial state of a replay.
fn initial_state(
    reader: &RunLogReader,
    showing: &ReplayOptions,
) -> io::Result<(State, RunState, Events)> {
    let follows = showing.follow && reader.ended().is_none();
    let (timeline, chapters) = showing.timeline(reader);
    let from = showing
        .start_chapter
        .as_ref()
        .and_then(|from| chapters.iter().find(|(c, _)| c.key == *from));
    let at = match from {
        _ if follows => timeline.duration_ms(),
        from => from.map_or(0, |(chapter, _)| chapter.ms),
    };
    let begins_ms = reader.events(0).next_ms()?.unwrap_or_default();
    let (run, mut events) = reader.seek(timeline.to_run_ms(at).max(begins_ms));
    let next_ms = events.next_ms()?;
    let (speed, stops) = (showing.speed_percent, showing.pause_at_chapters && !follows);
    let state = State {
        timeline,
        first_event_ms: begins_ms,
        chapters,
        position_ms: at,
        speed,
        pause_at_chapters: stops,
        following: follows,
        next_ms,
        ..State::default()
    };
    Ok((state, run, events))
}

/// Starts the thread for a replay inside another screen. The returned sender takes seek positions,
/// in milliseconds since the run began.
pub(super) fn spawn_embedded(
    open: impl FnOnce() -> Result<(RunLogReader, ReplayOptions), String> + Send + 'static,
    messages: SyncSender<Msg>,
) -> io::Result<Sender<u64>> {
    let (seek_tx, seek_rx) = channel();
    thread::Builder::new().name("tape".to_owned()).spawn(move || {
        let opened = open().and_then(|(reader, showing)| {
            let (state, run, events) =
                initial_state(&reader, &showing).map_err(|e| e.to_string())?;
            let position_ms = state.run_ms();
            Ok((Box::new(LoadedReplay { state, run }), reader, (position_ms, events), showing))
        });
        // `None` only means that the screen is closed.
        let _ = match opened {
            Ok((opened, mut reader, events, showing)) => messages
                .send(Msg::ReplayLoaded(Ok(opened)))
                .ok()
                .and_then(|()| serve_seeks(&mut reader, events, &showing, &seek_rx, &messages)),
            Err(error) => messages.send(Msg::ReplayLoaded(Err(error))).ok(),
        };
    })?;
    Ok(seek_tx)
}

/// Serves seek requests, and reads the rest of the log between them. All events before
/// `position_ms` have been read. Returns `None` once the screen is closed.
fn serve_seeks(
    reader: &mut RunLogReader,
    (mut position_ms, mut events): (u64, Events),
    showing: &ReplayOptions,
    seek_rx: &Receiver<u64>,
    messages: &SyncSender<Msg>,
) -> Option<()> {
    loop {
        let to_ms = next_seek(reader, showing, seek_rx, messages)?;
        let mut batch = Vec::new();
        let incremental = to_ms >= position_ms && read_until(&mut events, to_ms, &mut batch);
        let how = if incremental {
            StateUpdate::Apply(batch)
        } else {
            let (run, rest) = reader.seek(to_ms);
            events = rest;
            StateUpdate::Replace(Box::new(run))
        };
        position_ms = to_ms;
        let next_ms = events.next_ms().ok().flatten();
        messages.send(Msg::SeekDone(Box::new(SeekResult { to_ms, update: how, next_ms }))).ok()?;
    }
}

/// Returns the next seek position, reading more of the log while waiting.
fn next_seek(
    reader: &mut RunLogReader,
    showing: &ReplayOptions,
    seek_rx: &Receiver<u64>,
    messages: &SyncSender<Msg>,
) -> Option<u64> {
    while !reader.is_fully_indexed() {
        match seek_rx.try_recv() {
            Ok(to_ms) => return Some(to_ms),
            Err(TryRecvError::Disconnected) => return None,
            Err(TryRecvError::Empty) => reader.read_more(READ_AHEAD_EVENTS).ok()?,
        }
        if reader.is_fully_indexed() {
            let (timeline, chapters) = showing.timeline(reader);
            let notes = reader.notes().join(" ");
            messages.send(Msg::LogExtended { timeline, chapters, running: false, notes }).ok()?;
        }
    }
    seek_rx.recv().ok()
}

/// Reads events up to `to_ms`. Returns `false` if `batch` fills up first.
fn read_until(events: &mut Events, to_ms: u64, batch: &mut Vec<Stamped>) -> bool {
    while batch.len() < MAX_BATCH_EVENTS {
        match events.until(to_ms) {
            Ok(Some(stamped)) => batch.push(stamped),
            _ => return true,
        }
    }
    false
}

/// Shows new events as they arrive, until the run has ended.
fn follow(
    reader: &mut RunLogReader,
    events: &mut Events,
    showing: &ReplayOptions,
    seek_rx: &Receiver<u64>,
    messages: &SyncSender<Msg>,
) -> Option<()> {
    while reader.ended().is_none() {
        match seek_rx.recv_timeout(FOLLOW_INTERVAL) {
            Err(RecvTimeoutError::Disconnected) => return None,
            Ok(_) | Err(RecvTimeoutError::Timeout) => {}
        }
        if !reader.refresh().ok()? {
            continue;
        }
        let (timeline, chapters) = showing.timeline(reader);
        let goes_on = reader.ended().is_none();
        messages
            .send(Msg::LogExtended { timeline, chapters, running: goes_on, notes: String::new() })
            .ok()?;
        let mut batch = Vec::new();
        while !read_until(events, u64::MAX, &mut batch) {}
        let result =
            SeekResult { to_ms: reader.end_ms(), update: StateUpdate::Apply(batch), next_ms: None };
        messages.send(Msg::SeekDone(Box::new(result))).ok()?;
    }
    let (_, rest) = reader.seek(reader.end_ms());
    let position_ms = reader.end_ms();
    serve_seeks(reader, (position_ms, rest), showing, seek_rx, messages)
}
