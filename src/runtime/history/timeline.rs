//! Maps run time to playback time, with long gaps shortened and cut chapters left out. A replay and
//! every export play by it. Pure.

use std::ops::Range;

use super::{
    chapters::{Chapter, spans},
    gaps::Gap,
};

/// Longer gaps are shortened to this by default.
pub const MAX_IDLE_MS: u64 = 2000;
/// A step that the user repeats on another node, in a shell that shows nothing, passes this many
/// times faster.
const TIME_LAPSE: u64 = 8;

/// Converts between run time and playback time, both in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// In playback order.
    takes: Vec<Take>,
}

/// A part of the run that plays at its own speed. Any remaining time shows its last moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Take {
    /// The index of the chapter that the take belongs to.
    pub chapter: usize,
    /// The first and the last moment, in run time.
    pub first_ms: u64,
    pub last_ms: u64,
    /// The start and the end, in playback time.
    pub start_ms: u64,
    pub end_ms: u64,
}

impl Take {
    /// The playback time of one of the take's moments.
    pub fn to_playback_ms(&self, run_ms: u64) -> u64 {
        self.start_ms + run_ms.saturating_sub(self.first_ms)
    }
}

impl Timeline {
    /// Plays the `chapters` of a run that ends at `end_ms`; without any, the whole run. If set,
    /// `idle_ms` caps each gap.
    pub fn new(gaps: &[Gap], end_ms: u64, idle_ms: Option<u64>, chapters: &[Chapter]) -> Self {
        let whole_run = [Chapter::default()];
        let chapters = if chapters.is_empty() { &whole_run } else { chapters };

        let mut timeline = Self::default();
        for (index, (chapter, span)) in spans(chapters).enumerate() {
            let last_ms = span.end.saturating_sub(1).min(end_ms).max(span.start);
            let mut first_ms = span.start;
            for skip in skips(gaps, span.start..last_ms, idle_ms, chapter.is_repeat) {
                let before_ms = skip.start.saturating_sub(1).max(first_ms);
                timeline.push(index, first_ms, before_ms, skip.start - first_ms);
                first_ms = skip.end;
            }
            let played_ms = span.end.min(end_ms).saturating_sub(first_ms);
            timeline.push(index, first_ms, last_ms, played_ms + chapter.hold_ms);
        }
        timeline
    }

    fn push(&mut self, chapter: usize, first_ms: u64, last_ms: u64, duration_ms: u64) {
        let start_ms = self.duration_ms();
        let end_ms = start_ms + duration_ms;
        self.takes.push(Take { chapter, first_ms, last_ms, start_ms, end_ms });
    }

    pub fn takes(&self) -> &[Take] {
        &self.takes
    }

    /// Moves the starts of the timeline's chapters to playback time.
    pub fn place(&self, mut chapters: Vec<Chapter>) -> Vec<Chapter> {
        for take in self.takes.iter().rev() {
            if let Some(chapter) = chapters.get_mut(take.chapter) {
                chapter.ms = take.start_ms;
            }
        }
        chapters
    }

    /// Converts run time to playback time. For a moment that is left out, returns where playback
    /// continues.
    pub fn to_playback_ms(&self, run_ms: u64) -> u64 {
        match self.takes.iter().rfind(|take| take.first_ms <= run_ms) {
            Some(take) if run_ms > take.last_ms => take.end_ms,
            Some(take) => take.to_playback_ms(run_ms),
            None => 0,
        }
    }

    /// Converts playback time to run time.
    pub fn to_run_ms(&self, playback_ms: u64) -> u64 {
        let begun = self.takes.partition_point(|take| take.start_ms <= playback_ms);
        let take = begun.checked_sub(1).and_then(|index| self.takes.get(index));
        take.map_or(playback_ms, |take| {
            take.first_ms.saturating_add(playback_ms - take.start_ms).min(take.last_ms)
        })
    }

    /// The total playback time.
    pub fn duration_ms(&self) -> u64 {
        self.takes.last().map_or(0, |take| take.end_ms)
    }
}

/// The parts of a chapter's `span` that playback skips. Its first and last moment are always shown,
/// even if they are in the middle of a gap.
fn skips(
    gaps: &[Gap],
    span: Range<u64>,
    idle_ms: Option<u64>,
    is_repeat: bool,
) -> impl Iterator<Item = Range<u64>> {
    let earlier = gaps.partition_point(|gap| gap.end_ms() <= span.start);
    let inside = gaps.iter().skip(earlier).take_while(move |gap| gap.ms < span.end);
    inside.filter_map(move |gap| {
        let shown_ms =
            if is_repeat && gap.is_unrecorded { idle_ms? / TIME_LAPSE } else { idle_ms? };
        let skip = gap.ms.max(span.start) + shown_ms..gap.end_ms().min(span.end);
        (!skip.is_empty()).then_some(skip)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn gap(ms: u64, duration_ms: u64) -> Gap {
        Gap { ms, duration_ms, is_unrecorded: false }
    }

    #[test]
    fn long_pauses_are_shortened_and_every_event_keeps_its_place() {
        let gaps = [gap(1000, 10_000), gap(12_000, 1500), gap(20_000, 2500)];
        let timeline = Timeline::new(&gaps, 30_000, Some(2000), &[]);

        assert_eq!(timeline.duration_ms(), 30_000 - 8000 - 500);
        for (run, shown) in [
            (0, 0),
            (1000, 1000),
            (3000, 3000),
            (7000, 3000),
            (11_000, 3000),
            (12_000, 4000),
            (22_000, 14_000),
            (22_500, 14_000),
            (30_000, 21_500),
        ] {
            assert_eq!(timeline.to_playback_ms(run), shown, "{run}");
        }
        // The event after a pause appears as soon as the shortened pause ends.
        assert_eq!(
            (timeline.to_run_ms(2999), timeline.to_run_ms(3000), timeline.to_run_ms(3001)),
            (2999, 11_000, 11_001)
        );
        for shown in (0..=21_500).step_by(7) {
            assert_eq!(timeline.to_playback_ms(timeline.to_run_ms(shown)), shown);
        }

        let uncut = Timeline::new(&gaps, 30_000, None, &[]);
        assert_eq!(
            (uncut.duration_ms(), uncut.to_run_ms(7000), uncut.to_playback_ms(7000)),
            (30_000, 7000, 7000)
        );
    }

    #[test]
    fn chapters_play_in_their_order_without_cuts_and_with_holds() {
        let chapter = |ms, cut_ms, hold_ms| Chapter { ms, cut_ms, hold_ms, ..Chapter::default() };
        let chapters =
            vec![chapter(900, Some(901), 99), chapter(0, Some(500), 50), chapter(800, None, 0)];
        let gaps = [gap(100, 300)];
        let timeline = Timeline::new(&gaps, 1000, Some(100), &chapters);
        let chapters = timeline.place(chapters);
        assert_eq!(chapters.iter().map(|chapter| chapter.ms).collect::<Vec<_>>(), [0, 100, 450]);
        assert_eq!(timeline.duration_ms(), 650);
        assert_eq!(
            [0, 99, 100, 300, 449, 450, 650].map(|ms| timeline.to_run_ms(ms)),
            [900, 900, 0, 400, 499, 800, 1000]
        );
        assert_eq!([0, 400, 600, 900].map(|ms| timeline.to_playback_ms(ms)), [100, 300, 450, 550]);
    }

    #[test]
    fn an_excerpt_inside_a_gap_shows_its_first_and_its_last_moment() {
        let chapters = [Chapter { ms: 20_000, cut_ms: Some(40_001), ..Chapter::default() }];
        let timeline = Timeline::new(&[gap(0, 60_000)], 60_000, Some(2000), &chapters);
        assert_eq!(timeline.duration_ms(), 2001);
        assert_eq!([0, 2000].map(|ms| timeline.to_run_ms(ms)), [20_000, 40_000]);
    }

    #[test]
    fn only_a_repeated_step_in_an_unrecorded_shell_is_a_time_lapse() {
        let duration_ms = |(is_repeat, is_unrecorded)| {
            let gaps = [Gap { is_unrecorded, ..gap(0, 9000) }];
            let chapters = [Chapter { is_repeat, ..Chapter::default() }];
            Timeline::new(&gaps, 9000, Some(2000), &chapters).duration_ms()
        };
        assert_eq!(
            [(true, true), (true, false), (false, true)].map(duration_ms),
            [250, 2000, 2000]
        );
    }
}
