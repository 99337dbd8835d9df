//! Renders events into timed frames, skipping frames that do not change.
//!
//! Playback follows the run's timing, except that a period in which only the clock changes is cut
//! to [`RenderOptions::idle_ms`].

use std::{mem, time::Duration};

use jiff::tz::Offset;
use ratatui::{Terminal, backend::TestBackend, buffer::Buffer};

use super::footer;
use crate::{
    event::RunEvent,
    logic::record::Record,
    runtime::history::run_log_reader::Chapter,
    ui::screen::{Capabilities, Context, Model, Msg, RunMode, follow_replay, update, view},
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
    /// The chapters that start at this frame.
    pub chapters: Vec<Chapter>,
    pub buffer: &'a Buffer,
}

/// Renders a run, and calls `on_frame` for each frame in order.
///
/// # Errors
/// Returns the first error from `on_frame`.
pub fn render_frames<E>(
    events: &[Record],
    chapters: &[Chapter],
    options: &RenderOptions,
    on_frame: impl FnMut(&Frame<'_>) -> Result<(), E>,
) -> Result<(), E> {
    let mut recorder = Recorder::new(options, chapters, on_frame);
    let mut remaining = events;
    let interval = options.frame_interval_ms.max(MIN_FRAME_INTERVAL_MS);
    while let Some(first) = remaining.first() {
        // Events within one interval share a frame, as on the live screen.
        let until = first.ms.max(recorder.run_ms).saturating_add(interval);
        let count = remaining.iter().position(|s| s.ms >= until).unwrap_or(remaining.len());
        let (batch, later) = remaining.split_at(count);
        let ms = batch.iter().map(|s| s.ms).max().unwrap_or(first.ms).max(recorder.run_ms);
        recorder.tick_until(first.ms)?;
        for record in batch {
            apply_event(&mut recorder.model, record);
        }
        recorder.capture(ms, later.is_empty())?;
        remaining = later;
    }
    Ok(())
}

/// Renders the screen as it was `ms` milliseconds into the run.
#[must_use]
pub fn render_still(events: &[Record], ms: u64, options: &RenderOptions) -> Buffer {
    render_moment(new_model(options, false), events, ms, options)
}

fn render_moment(mut model: Model, events: &[Record], ms: u64, options: &RenderOptions) -> Buffer {
    for record in events.iter().take_while(|s| s.ms <= ms) {
        apply_event(&mut model, record);
    }
    let end = events.last().map_or(0, |s| s.ms);
    render_at(&mut model, ms.min(end), options)
}

/// Like [`render_still`], with the chapter and its caption in place of the keys.
#[must_use]
pub fn render_picture(
    events: &[Record],
    chapters: &[Chapter],
    ms: u64,
    options: &RenderOptions,
) -> Buffer {
    let mut buffer = render_moment(new_model(options, true), events, ms, options);
    footer::draw(chapters, ms, &mut buffer);
    buffer
}

fn new_model(options: &RenderOptions, is_export: bool) -> Model {
    let (columns, rows) = (options.columns, options.rows);
    // A recording's clock starts with the run.
    let run_started_at = Some(Duration::ZERO);
    let mut model = Model::from(Context {
        offset: options.offset,
        run_started_at,
        is_export,
        ..Context::default()
    });
    update(&mut model, Msg::Resized(columns, rows));
    model
}

/// Applies an event as replay does. Pages catch up in [`render_at`].
fn apply_event(model: &mut Model, record: &Record) {
    if let RunEvent::RunStarted(started) = &record.event {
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
    /// How many of the chapters have begun.
    begun: usize,
    /// Chapters that start at the next frame.
    pending_chapters: Vec<Chapter>,
    last: Option<Buffer>,
    /// The run time recorded so far.
    run_ms: u64,
    /// The run time and playback time of the last frame that changed more than the clock.
    last_activity: (u64, u64),
}

impl<'a, S> Recorder<'a, S> {
    fn new(options: &'a RenderOptions, chapters: &'a [Chapter], on_frame: S) -> Self {
        let (pending_chapters, last) = (Vec::new(), None);
        Self {
            options,
            on_frame,
            model: new_model(options, true),
            chapters,
            begun: 0,
            pending_chapters,
            last,
            run_ms: 0,
            last_activity: (0, 0),
        }
    }

    fn idle_limit(&self) -> u64 {
        self.options.idle_ms.min(MAX_IDLE_MS)
    }

    /// Captures one frame per second, up to `until` or the idle limit.
    fn tick_until<E>(&mut self, until: u64) -> Result<(), E>
    where
        S: FnMut(&Frame<'_>) -> Result<(), E>,
    {
        if self.last.is_none() {
            return Ok(());
        }
        let end = until.min(self.last_activity.0.saturating_add(self.idle_limit()));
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
        let due = self.chapters.iter().take_while(|c| c.ms <= ms).count();
        self.pending_chapters.extend(self.chapters.iter().take(due).skip(self.begun).cloned());
        self.begun = due;
        let mut buffer = render_at(&mut self.model, ms, self.options);
        footer::draw(self.chapters, ms, &mut buffer);
        let row = usize::from(self.options.columns);
        let body = |buffer: &Buffer| buffer.content.get(row..).map(<[_]>::to_vec);
        let body_changed = self.last.as_ref().is_none_or(|last| body(last) != body(&buffer));
        let changed = self.last.as_ref() != Some(&buffer);
        let idle_ms = ms.saturating_sub(self.last_activity.0);
        let should_emit = body_changed
            || force
            || !self.pending_chapters.is_empty()
            || idle_ms <= self.idle_limit();
        if !changed && self.pending_chapters.is_empty() || !should_emit {
            return Ok(());
        }
        let at_ms = self.last_activity.1.saturating_add(idle_ms.min(self.idle_limit()));
        if body_changed {
            self.last_activity = (ms, at_ms);
        }
        let chapters = mem::take(&mut self.pending_chapters);
        let frame = Frame { at_ms, run_ms: ms, chapters, buffer: &buffer };
        (self.on_frame)(&frame)?;
        self.last = Some(buffer);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use super::*;

    const HEALTHY: &str = include_str!("../../../tests/screens/healthy.ndjson");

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
