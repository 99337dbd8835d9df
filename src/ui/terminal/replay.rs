//! Replays a run. A background thread reads the log up to the position that the screen requests.

use std::{
    io,
    sync::mpsc::{Receiver, RecvTimeoutError, Sender, SyncSender, TryRecvError, channel},
    thread,
    time::Duration,
};

use super::{Session, effects::EffectRunner};
use crate::{
    logic::record::Record,
    runtime::history::{
        excerpt::Excerpt,
        run_log_reader::{Chapter, Events, RunLogReader},
        timeline::Timeline,
    },
    ui::screen::{
        Exit, JobError, Model, Msg, open_replay,
        replay::{LoadedReplay, SeekResult, State, StateUpdate},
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
    pub excerpt: Excerpt,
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
    fn timeline(&self, reader: &RunLogReader) -> (Timeline, Vec<Chapter>) {
        let idle = if self.follow { None } else { self.max_idle_ms };
        // A log that is still being written can lack a chapter that the excerpt names.
        let chapters = self.excerpt.chapters(reader.chapters(), reader.end_ms());
        let chapters = chapters.unwrap_or_else(|_| {
            self.excerpt.narration.annotate(reader.chapters(), reader.end_ms())
        });
        let timeline = Timeline::new(reader.gaps(), reader.end_ms(), idle, &chapters);
        let chapters = timeline.place(chapters);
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
    options: &ReplayOptions,
) -> io::Result<Exit> {
    let (LoadedReplay { state, run }, mut events) = initial_state(&reader, options)?;
    let State { following, pause_at_chapters, .. } = state;
    let position_ms = state.run_ms();
    let mut model = open_replay(model, state, run, !pause_at_chapters);
    let notes = reader.notes().join(" ");
    if !notes.is_empty() && !following && reader.is_fully_indexed() {
        model.notice = Some(notes);
    }

    let (seek_tx, seek_rx) = channel();
    let options = options.clone();
    let start_threads = move |_: &EffectRunner, messages: &SyncSender<Msg>| {
        let messages = messages.clone();
        thread::Builder::new().name("replay".to_owned()).spawn(move || {
            // `None` only means that the screen is closed.
            let _ = if following {
                follow(&mut reader, &mut events, &options, &seek_rx, &messages)
            } else {
                serve_seeks(&mut reader, (position_ms, events), &options, &seek_rx, &messages)
            };
        })?;
        Ok(())
    };

    let mut effects = EffectRunner { seek_tx: Some(seek_tx), ..EffectRunner::default() };
    session.show(&mut model, view, &mut effects, start_threads)
}

fn initial_state(
    reader: &RunLogReader,
    options: &ReplayOptions,
) -> io::Result<(LoadedReplay, Events)> {
    let following = options.follow && reader.ended().is_none();
    let (timeline, chapters) = options.timeline(reader);

    // The narration may skip that chapter.
    let from = reader.chapters().iter().find(|c| Some(&c.key) == options.start_chapter.as_ref());
    let position_ms = match from {
        _ if following => timeline.duration_ms(),
        from => from.map_or(0, |chapter| timeline.to_playback_ms(chapter.ms)),
    };

    let first_event_ms = reader.events(0).next_ms()?.unwrap_or_default();
    let (run, mut events) = reader.seek(timeline.to_run_ms(position_ms).max(first_event_ms));
    let next_ms = events.next_ms()?;

    let state = State {
        timeline,
        first_event_ms,
        chapters,
        position_ms,
        speed: options.speed_percent,
        pause_at_chapters: options.pause_at_chapters && !following,
        following,
        next_ms,
        ..State::default()
    };
    Ok((LoadedReplay { state, run }, events))
}

/// Starts the thread for a replay inside another screen. The returned sender takes seek positions,
/// in milliseconds since the run began.
pub(super) fn spawn_embedded(
    open: impl FnOnce() -> Result<(RunLogReader, ReplayOptions), JobError> + Send + 'static,
    messages: SyncSender<Msg>,
) -> io::Result<Sender<u64>> {
    let (seek_tx, seek_rx) = channel();
    thread::Builder::new().name("replay".to_owned()).spawn(move || {
        let opened = open().and_then(|(reader, options)| {
            let (loaded, events) = initial_state(&reader, &options).map_err(JobError::new)?;
            let position_ms = loaded.state.run_ms();
            Ok((Box::new(loaded), reader, (position_ms, events), options))
        });
        // `None` only means that the screen is closed.
        let _ = match opened {
            Ok((opened, mut reader, events, options)) => messages
                .send(Msg::ReplayLoaded(Ok(opened)))
                .ok()
                .and_then(|()| serve_seeks(&mut reader, events, &options, &seek_rx, &messages)),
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
    options: &ReplayOptions,
    seek_rx: &Receiver<u64>,
    messages: &SyncSender<Msg>,
) -> Option<()> {
    loop {
        let to_ms = next_seek(reader, options, seek_rx, messages)?;
        let mut batch = Vec::new();
        let incremental = to_ms >= position_ms && read_until(&mut events, to_ms, &mut batch);
        let update = if incremental {
            StateUpdate::Apply(batch)
        } else {
            let (run, rest) = reader.seek(to_ms);
            events = rest;
            StateUpdate::Replace(Box::new(run))
        };
        position_ms = to_ms;
        let next_ms = events.next_ms().ok().flatten();
        messages.send(Msg::SeekDone(Box::new(SeekResult { to_ms, update, next_ms }))).ok()?;
    }
}

/// Returns the next seek position, reading more of the log while waiting.
fn next_seek(
    reader: &mut RunLogReader,
    options: &ReplayOptions,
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
            let (timeline, chapters) = options.timeline(reader);
            let notes = reader.notes().join(" ");
            messages.send(Msg::LogExtended { timeline, chapters, running: false, notes }).ok()?;
        }
    }
    seek_rx.recv().ok()
}

/// Reads events up to `to_ms`. Returns `false` if `batch` fills up first.
fn read_until(events: &mut Events, to_ms: u64, batch: &mut Vec<Record>) -> bool {
    while batch.len() < MAX_BATCH_EVENTS {
        match events.until(to_ms) {
            Ok(Some(record)) => batch.push(record),
            _ => return true,
        }
    }
    false
}

/// Shows new events as they arrive, until the run has ended.
fn follow(
    reader: &mut RunLogReader,
    events: &mut Events,
    options: &ReplayOptions,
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

        let (timeline, chapters) = options.timeline(reader);
        let running = reader.ended().is_none();
        messages
            .send(Msg::LogExtended { timeline, chapters, running, notes: String::new() })
            .ok()?;

        let mut batch = Vec::new();
        while !read_until(events, u64::MAX, &mut batch) {}
        let result =
            SeekResult { to_ms: reader.end_ms(), update: StateUpdate::Apply(batch), next_ms: None };
        messages.send(Msg::SeekDone(Box::new(result))).ok()?;
    }

    let (_, rest) = reader.seek(reader.end_ms());
    let position_ms = reader.end_ms();
    serve_seeks(reader, (position_ms, rest), options, seek_rx, messages)
}
