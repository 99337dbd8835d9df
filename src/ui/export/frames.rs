//! Renders events into timed frames, skipping frames that do not change.
//!
//! The frames follow the [`Timeline`] of the given chapters, as a replay does.

use std::mem;

use jiff::tz::Offset;
use ratatui::buffer::Buffer;

use super::{canvas::Canvas, footer};
use crate::{
    logic::record::{Event, Record},
    runtime::history::{
        chapters::{Chapter, index_at},
        gaps::gaps,
        timeline::{MAX_IDLE_MS, Take, Timeline},
    },
    ui::screen::Source,
};

/// Matches the frame rate of the live screen.
const MIN_FRAME_INTERVAL_MS: u64 = 33;

/// The terminal size and timing of a recording.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RenderOptions {
    pub columns: u16,
    pub rows: u16,
    /// A longer stretch without a change is cut to this length.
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
            idle_ms: MAX_IDLE_MS,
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
    /// The frame before this one.
    pub previous: Option<&'a Buffer>,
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
    let Some(last) = events.last() else { return Ok(()) };
    let timeline = Timeline::new(&gaps(events), last.ms, Some(options.idle_ms), chapters);
    let mut recorder = Recorder {
        options,
        on_frame,
        events,
        chapters,
        duration_ms: timeline.duration_ms(),
        canvas: Canvas::new(options, Source::Export),
        applied: 0,
        begun: 0,
        last: None,
    };

    // Nobody would see a take of a single millisecond, unless it is the last one.
    let Some((last_take, takes)) = timeline.takes().split_last() else { return Ok(()) };
    for take in takes.iter().filter(|take| take.end_ms > take.start_ms + 1).chain([last_take]) {
        recorder.record(take)?;
    }

    // A recording ends with its last frame, so a frame that has to stay is repeated.
    let Recorder { last, duration_ms: at_ms, mut on_frame, .. } = recorder;
    if let Some((_, buffer)) = last.filter(|(shown_ms, _)| *shown_ms < at_ms) {
        let run_ms = last_take.last_ms;
        let (buffer, previous) = (&buffer, Some(&buffer));
        on_frame(&Frame { at_ms, run_ms, chapters: Vec::new(), percent: 100, buffer, previous })?;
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

/// Renders the screen as it was `ms` milliseconds into the run.
pub fn render_still(events: &[Record], ms: u64, options: &RenderOptions) -> Buffer {
    render_moment(Canvas::new(options, Source::Log), events, ms)
}

fn render_moment(mut canvas: Canvas, events: &[Record], ms: u64) -> Buffer {
    for record in events.iter().take_while(|s| s.ms <= ms) {
        canvas.apply(record);
    }
    let end = events.last().map_or(0, |s| s.ms);
    canvas.draw(ms.min(end)).clone()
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
    let mut buffer = render_moment(Canvas::new(options, Source::Export), events, ms);
    footer::draw(chapters, index_at(chapters, ms), &mut buffer);
    buffer
}

struct Recorder<'a, S> {
    options: &'a RenderOptions,
    on_frame: S,
    events: &'a [Record],
    chapters: &'a [Chapter],
    /// The length of the recording.
    duration_ms: u64,
    canvas: Canvas,
    /// How many events the canvas has.
    applied: usize,
    /// How many chapters the frames so far have announced.
    begun: usize,
    /// The latest frame, and its playback time.
    last: Option<(u64, Buffer)>,
}

impl<S, E> Recorder<'_, S>
where
    S: FnMut(&Frame<'_>) -> Result<(), E>,
{
    fn record(&mut self, take: &Take) -> Result<(), E> {
        let interval = self.options.frame_interval_ms.max(MIN_FRAME_INTERVAL_MS);
        // There is nothing to show before the first event.
        let mut ms = take.first_ms.max(self.events.first().map_or(0, |first| first.ms));
        loop {
            self.seek(ms);
            self.capture(take, ms)?;

            let upcoming = self.events.iter().skip(self.applied).map(|record| record.ms);
            let mut upcoming = upcoming.take_while(|ms| *ms <= take.last_ms).peekable();
            let next_second = (ms / 1000 + 1) * 1000;
            ms = match upcoming.peek() {
                // Events within one interval share a frame, as on the live screen.
                Some(&first_ms) if first_ms <= next_second => {
                    let until = first_ms.saturating_add(interval);
                    upcoming.take_while(|ms| *ms < until).fold(ms + 1, u64::max)
                }
                _ if next_second <= take.last_ms => next_second,
                _ => return Ok(()),
            };
        }
    }

    /// Brings the canvas to the state after the events up to `ms`.
    fn seek(&mut self, ms: u64) {
        let count = self.events.partition_point(|record| record.ms <= ms);
        if count < self.applied {
            self.canvas = Canvas::new(self.options, Source::Export);
            self.applied = 0;
        }
        for record in self.events.get(self.applied..count).unwrap_or_default() {
            self.canvas.apply(record);
        }
        self.applied = count;
    }

    fn capture(&mut self, take: &Take, run_ms: u64) -> Result<(), E> {
        let buffer = self.canvas.draw(run_ms);
        footer::draw(self.chapters, Some(take.chapter), buffer);

        let announced = mem::replace(&mut self.begun, take.chapter + 1);
        let chapters = self.chapters.get(announced..self.begun).unwrap_or_default();
        let chapters: Vec<_> = chapters.iter().filter(|new| !new.is_repeat).cloned().collect();
        let previous = self.last.as_ref().map(|(_, last)| last);
        if chapters.is_empty() && previous == Some(buffer) {
            return Ok(());
        }

        let at_ms = take.to_playback_ms(run_ms);
        let percent = 100 * at_ms / self.duration_ms.max(1);
        (self.on_frame)(&Frame { at_ms, run_ms, chapters, percent, buffer, previous })?;
        self.last = Some((at_ms, buffer.clone()));
        Ok(())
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
