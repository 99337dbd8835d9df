//! Renders events into timed frames, skipping frames that do not change.
//!
//! Playback follows the run's timing, except that a period in which only the clock changes is cut
//! to [`RenderOptions::idle_ms`]. The chapters say which parts of the run are shown. The time in a
//! shell that was not recorded is left out.

use std::{mem, ops::Range, sync::Arc, time::Duration};

use jiff::tz::Offset;
use ratatui::{Terminal, backend::TestBackend, buffer::Buffer};

use super::footer;
use crate::{
    logic::record::{Event, Record},
    runtime::history::chapters::{Chapter, index_at, spans},
    ui::screen::{
        Capabilities, Computer, Context, Model, Msg, PageId, RunMode, Source, follow_replay,
        update, view,
    },
};

/// Matches the frame rate of the live screen.
const MIN_FRAME_INTERVAL_MS: u64 = 33;
/// The upper bound on [`RenderOptions::idle_ms`].
const MAX_IDLE_MS: u64 = 60_000;

/// The terminal size and timing of a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenderOptions {
    pub columns: u16,
    pub rows: u16,
    /// Longer pauses are cut to this length.
    pub idle_ms: u64,
    /// The minimum time between frames. Values below the live screen's interval have no effect.
    pub frame_interval_ms: u64,
    /// The UTC offset for displaying times of day.
    pub offset: Option<Offset>,
}

impl Default for RenderOptions {
    fn default() -> Self {
        Self {
            columns: 80,
            rows: 24,
            idle_ms: 2000,
            frame_interval_ms: MIN_FRAME_INTERVAL_MS,
            offset: None,
        }
    }
}

/// One frame of a recording.
pub struct Frame<'a> {
    /// The time since the start of the recording.
    pub at_ms: u64,
    /// The time since the start of the run.
    pub run_ms: u64,
    /// The chapters that start at this frame, without repeats.
    pub chapters: Vec<Chapter>,
    /// How much of the recording is rendered.
    pub percent: u64,
    pub buffer: &'a Buffer,
}

/// Renders a run, and calls `on_frame` for each frame in order. Without chapters, all of it is shown.
///
/// # Errors
/// Returns the first error from `on_frame`.
pub fn render_frames<E>(
    events: &[Record],
    chapters: &[Chapter],
    options: &RenderOptions,
    on_frame: impl FnMut(&Frame<'_>) -> Result<(), E>,
) -> Result<(), E> {
    let Some(first) = events.first() else { return Ok(()) };
    let takes = Take::all(chapters, first.ms);
    let mut recorder = Recorder::new(options, chapters, on_frame);
    recorder.total_events = takes.iter().map(|take| take.events(events).len()).sum();
    let at_ms = takes.iter().try_fold(0, |at_ms, take| recorder.record(events, take, at_ms))?;

    // A recording ends with its last frame, so a frame that has to stay is repeated.
    let lingers = chapters.last().is_some_and(|last| last.hold_ms > 0 || last.cut_ms.is_some());
    let Recorder { last, run_ms, mut on_frame, .. } = recorder;
    if lingers && let Some(last) = last {
        on_frame(&Frame { at_ms, run_ms, chapters: Vec::new(), percent: 100, buffer: &last })?;
    }
    Ok(())
}

/// Whether the user has worked in a shell, and has recorded none of it.
pub fn lacks_shells(events: &[Record]) -> bool {
    let opens = |record: &Record| matches!(&record.event, Event::Viewed(view) if view.by_hand);
    let records = |record: &Record| matches!(record.event, Event::ShellScreen(_));
    events.iter().any(opens) && !events.iter().any(records)
}

/// The columns and rows that fit every recorded shell; `None` if the log has no such size.
pub fn recorded_size(events: &[Record]) -> Option<(u16, u16)> {
    let windows = events.iter().filter_map(|record| match &record.event {
        Event::ShellScreen(screen) => screen.window,
        _ => None,
    });
    windows.reduce(|largest, window| (largest.0.max(window.0), largest.1.max(window.1)))
}

/// Chapters that follow each other without a cut or a hold.
struct Take {
    /// The chapters' indices.
    chapters: Range<usize>,
    /// In run time.
    span: Range<u64>,
    hold_ms: u64,
}

impl Take {
    fn all(chapters: &[Chapter], first_ms: u64) -> Vec<Self> {
        if chapters.is_empty() {
            return vec![Self { chapters: 0..0, span: first_ms..u64::MAX, hold_ms: 0 }];
        }
        let mut takes: Vec<Self> = Vec::new();
        for (index, (chapter, span)) in spans(chapters).enumerate() {
            let continued = takes.pop_if(|last| last.span.end == span.start && last.hold_ms == 0);
            let (first, start_ms) = continued
                .map_or((index, span.start), |last| (last.chapters.start, last.span.start));
            let hold_ms = chapter.hold_ms;
            takes.push(Self { chapters: first..index + 1, span: start_ms..span.end, hold_ms });
        }
        takes
    }

    /// The indices of the events after the take's first frame.
    fn events(&self, events: &[Record]) -> Range<usize> {
        let start = events.partition_point(|record| record.ms <= self.span.start);
        start..events.partition_point(|record| record.ms < self.span.end)
    }
}

/// Renders the screen as it was `ms` milliseconds into the run.
pub fn render_still(events: &[Record], ms: u64, options: &RenderOptions) -> Buffer {
    render_moment(new_model(options, Source::Log), events, ms, options)
}

fn render_moment(mut model: Model, events: &[Record], ms: u64, options: &RenderOptions) -> Buffer {
    for record in events.iter().take_while(|s| s.ms <= ms) {
        apply_event(&mut model, record);
    }
    let end = events.last().map_or(0, |s| s.ms);
    render_at(&mut model, ms.min(end), options)
}

/// Like [`render_still`], with the chapter and its caption in place of the keys. For a time
/// after the last chapter, renders its end.
pub fn render_picture(
    events: &[Record],
    chapters: &[Chapter],
    ms: u64,
    options: &RenderOptions,
) -> Buffer {
    let end_ms = chapters.last().and_then(|last| last.cut_ms).unwrap_or(u64::MAX);
    let ms = ms.min(end_ms.saturating_sub(1));
    let mut buffer = render_moment(new_model(options, Source::Export), events, ms, options);
    footer::draw(chapters, index_at(chapters, ms), &mut buffer);
    buffer
}

fn new_model(options: &RenderOptions, source: Source) -> Model {
    // A recording's clock starts with the run.
    let run_started_at = Some(Duration::ZERO);
    let mut model = Model::from(Context {
        computer: Arc::new(Computer { offset: options.offset, ..Computer::default() }),
        run_started_at,
        source,
        ..Context::default()
    });
    update(&mut model, Msg::Resized(options.columns, options.rows));
    model
}

/// Applies an event as replay does. Pages catch up in [`render_at`].
fn apply_event(model: &mut Model, record: &Record) {
    if let Event::RunStarted(started) = &record.event {
        model.capabilities = Capabilities::for_intent(started.intent);
        model.mode = if started.practice { RunMode::Practice } else { RunMode::Live };
    }
    model.run.apply(record);
}

/// Advances the clock and the current page to `ms`, and draws the screen.
fn render_at(model: &mut Model, ms: u64, options: &RenderOptions) -> Buffer {
    update(model, Msg::Tick(Duration::from_millis(ms)));
    follow_replay(model);
    draw(model, options)
}

fn draw(model: &Model, options: &RenderOptions) -> Buffer {
    let Ok(mut screen) = Terminal::new(TestBackend::new(options.columns, options.rows));
    let Ok(drawn) = screen.draw(|frame| view(model, frame));
    drawn.buffer.clone()
}

struct Recorder<'a, S> {
    options: &'a RenderOptions,
    on_frame: S,
    model: Model,
    chapters: &'a [Chapter],
    /// The indices of the current take's chapters that have not begun.
    upcoming: Range<usize>,
    /// How many events the model has.
    applied: usize,
    rendered_events: usize,
    /// The number of events in all takes.
    total_events: usize,
    /// Chapters that start at the next frame.
    pending_chapters: Vec<Chapter>,
    last: Option<Buffer>,
    /// The run time recorded so far.
    run_ms: u64,
    /// The last frame that changed more than the clock.
    last_activity: FrameTime,
    /// The playback time, which stands still in a shell that was not recorded.
    paused_at_ms: Option<u64>,
}

#[derive(Clone, Copy, Default)]
struct FrameTime {
    /// The time since the start of the run.
    run_ms: u64,
    /// The time since the start of the recording.
    at_ms: u64,
}

impl<'a, S> Recorder<'a, S> {
    fn new(options: &'a RenderOptions, chapters: &'a [Chapter], on_frame: S) -> Self {
        Self {
            options,
            on_frame,
            model: new_model(options, Source::Export),
            chapters,
            upcoming: 0..0,
            applied: 0,
            rendered_events: 0,
            total_events: 0,
            pending_chapters: Vec::new(),
            last: None,
            run_ms: 0,
            last_activity: FrameTime::default(),
            paused_at_ms: None,
        }
    }

    fn idle_limit(&self) -> u64 {
        self.options.idle_ms.min(MAX_IDLE_MS)
    }

    /// The playback time of `ms`, if only the clock changes until then.
    fn playback_ms(&self, ms: u64) -> u64 {
        let FrameTime { run_ms, at_ms } = self.last_activity;
        self.paused_at_ms
            .unwrap_or(at_ms.saturating_add(ms.saturating_sub(run_ms).min(self.idle_limit())))
    }

    /// Brings the model to the state after the first `count` events.
    fn seek(&mut self, events: &[Record], count: usize) {
        if count < self.applied {
            self.model = new_model(self.options, Source::Export);
            self.applied = 0;
        }
        for record in events.iter().take(count).skip(self.applied) {
            apply_event(&mut self.model, record);
        }
        self.applied = count;
    }

    /// Renders a take that begins at the playback time `at_ms`, and returns when it ends.
    fn record<E>(&mut self, events: &[Record], take: &Take, at_ms: u64) -> Result<u64, E>
    where
        S: FnMut(&Frame<'_>) -> Result<(), E>,
    {
        let range = take.events(events);
        self.seek(events, range.start);
        self.upcoming = take.chapters.clone();
        self.last_activity = FrameTime { run_ms: take.span.start, at_ms };
        self.capture(take.span.start, true)?;

        let interval = self.options.frame_interval_ms.max(MIN_FRAME_INTERVAL_MS);
        while let Some(remaining @ [first, ..]) = events.get(self.applied..range.end) {
            // Events within one interval share a frame, as on the live screen.
            let until = first.ms.max(self.run_ms).saturating_add(interval);
            let batch = remaining.iter().map(|record| record.ms).take_while(|ms| *ms < until);
            let count = batch.clone().count();
            let ms = batch.fold(self.run_ms, u64::max);

            self.tick_until(first.ms)?;
            self.seek(events, self.applied + count);
            self.rendered_events += count;
            self.capture(ms, self.applied == range.end)?;
        }

        let end_ms = take.span.end.min(events.last().map_or(0, |last| last.ms));
        self.tick_until(end_ms)?;
        Ok(self.paused_at_ms.unwrap_or(self.playback_ms(end_ms) + take.hold_ms))
    }

    /// Captures one frame per second, up to `until` or the idle limit.
    fn tick_until<E>(&mut self, until: u64) -> Result<(), E>
    where
        S: FnMut(&Frame<'_>) -> Result<(), E>,
    {
        let end = until.min(self.last_activity.run_ms.saturating_add(self.idle_limit()));
        let mut second = (self.run_ms / 1000 + 1) * 1000;
        while second < end {
            self.capture(second, false)?;
            second += 1000;
        }
        Ok(())
    }

    fn capture<E>(&mut self, ms: u64, force: bool) -> Result<(), E>
    where
        S: FnMut(&Frame<'_>) -> Result<(), E>,
    {
        self.run_ms = ms;
        self.begin_chapters(ms);
        let mut buffer = render_at(&mut self.model, ms, self.options);
        let is_unrecorded = self.model.page == PageId::ByHand
            && self.model.pages.lab.by_hand.lacks_recording(&self.model);
        if is_unrecorded && self.last.is_some() {
            self.paused_at_ms = Some(self.playback_ms(ms));
            return Ok(());
        }
        if let Some(at_ms) = self.paused_at_ms.take() {
            self.last_activity = FrameTime { run_ms: ms, at_ms };
        }
        footer::draw(self.chapters, self.upcoming.start.checked_sub(1), &mut buffer);

        let has_changed = self.last.as_ref() != Some(&buffer);
        let body_changed = self.has_body_changed(&buffer);
        let is_within_idle_limit =
            ms.saturating_sub(self.last_activity.run_ms) <= self.idle_limit();
        let shows_change = has_changed && (body_changed || force || is_within_idle_limit);
        if !shows_change && self.pending_chapters.is_empty() {
            return Ok(());
        }

        let at_ms = self.playback_ms(ms);
        if body_changed {
            self.last_activity = FrameTime { run_ms: ms, at_ms };
        }
        let chapters = mem::take(&mut self.pending_chapters);
        let percent = (100 * self.rendered_events / self.total_events.max(1)) as u64;
        let frame = Frame { at_ms, run_ms: ms, chapters, percent, buffer: &buffer };
        (self.on_frame)(&frame)?;
        self.last = Some(buffer);
        Ok(())
    }

    /// Queues the chapters that have begun by `ms` for the next frame.
    fn begin_chapters(&mut self, ms: u64) {
        let upcoming = self.chapters.get(self.upcoming.clone()).unwrap_or_default();
        for chapter in upcoming.iter().take_while(|chapter| chapter.ms <= ms) {
            self.pending_chapters
                .extend(Some(chapter.clone()).filter(|chapter| !chapter.is_repeat));
            self.upcoming.start += 1;
        }
    }

    /// Whether `buffer` differs from the last frame below the first row, which has the clock.
    fn has_body_changed(&self, buffer: &Buffer) -> bool {
        let body = usize::from(self.options.columns)..;
        let Some(last) = &self.last else { return true };
        last.content.get(body.clone()) != buffer.content.get(body)
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    const HEALTHY: &str = include_str!("../../../tests/fixtures/screens/healthy.ndjson");

    fn events(log: &str) -> Vec<Record> {
        log.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    fn times(events: &[Record], options: &RenderOptions) -> Vec<(u64, u64)> {
        let mut times = Vec::new();
        let Ok(()) = render_frames(events, &[], options, |frame| {
            times.push((frame.at_ms, frame.run_ms));
            Ok::<(), Infallible>(())
        });
        times
    }

    #[test]
    fn frames_keep_the_runs_timing() {
        let events = events(HEALTHY);
        let times = times(&events, &RenderOptions::default());
        assert!(times.len() > 60, "{times:?}");
        assert!(times.iter().all(|(at, run)| at == run), "{times:?}");
        assert!(times.windows(2).all(|w| w[0].0 < w[1].0), "{times:?}");
    }

    #[test]
    fn idle_time_is_capped() {
        let mut events = events(HEALTHY);
        let middle = events.len() / 2;
        let hour = 3_600_000;
        events.iter_mut().skip(middle).for_each(|s| s.ms += hour);
        let options = RenderOptions::default();
        let times = times(&events, &options);
        let longest = times.windows(2).map(|w| w[1].0 - w[0].0).max().unwrap();
        assert!(longest <= options.idle_ms, "{times:?}");
        let end = times.last().unwrap().0;
        assert!(end < 12_000, "{end}: an hour of silence takes two seconds");
    }

    #[test]
    fn the_last_frame_matches_the_final_still() {
        let events = events(HEALTHY);
        let options = RenderOptions::default();
        let mut last = None;
        let Ok(()) = render_frames(&events, &[], &options, |frame| {
            last = Some(frame.buffer.clone());
            Ok::<(), Infallible>(())
        });
        assert_eq!(last, Some(render_picture(&events, &[], u64::MAX, &options)));
    }
}
