//! Maps run time to playback time, with long pauses shortened and cut chapters left out. Pure.

use super::{
    chapters::{Chapter, spans},
    run_log_reader::Gap,
};

/// Converts between run time and playback time, both in milliseconds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    skips: Vec<Skip>,
    end_ms: u64,
    /// In playback order. Without any, the whole run plays.
    clips: Vec<Clip>,
}

/// The part of the run that one chapter shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_field_names, reason = "the suffix is the unit")]
struct Clip {
    /// The first and the last moment, in run time.
    first_ms: u64,
    last_ms: u64,
    /// The start and the end, in playback time.
    start_ms: u64,
    end_ms: u64,
}

/// The part of a pause that playback skips.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Skip {
    /// The start of the skip, in run time.
    ms: u64,
    duration_ms: u64,
    /// The total duration of all earlier skips.
    skipped_before: u64,
}

impl Timeline {
    /// Creates a timeline for a run that ends at `end_ms`. If set, `idle` caps each pause, in
    /// milliseconds.
    pub fn new(gaps: &[Gap], end_ms: u64, idle: Option<u64>) -> Self {
        let Some(idle) = idle else { return Self { end_ms, ..Self::default() } };
        let mut skipped_before = 0;
        let long = gaps.iter().filter(|gap| gap.duration_ms > idle);
        let skips = long.map(|gap| {
            let skip =
                Skip { ms: gap.ms + idle, duration_ms: gap.duration_ms - idle, skipped_before };
            skipped_before += skip.duration_ms;
            skip
        });
        Self { skips: skips.collect(), end_ms, clips: Vec::new() }
    }

    /// Plays only these chapters, and moves their starts to playback time.
    pub fn with_chapters(mut self, mut chapters: Vec<Chapter>) -> (Self, Vec<Chapter>) {
        let mut start_ms = 0;
        for (chapter, span) in spans(&chapters) {
            let [from, to] = [span.start, span.end].map(|ms| self.shorten(ms.min(self.end_ms)));
            let end_ms = start_ms + to.saturating_sub(from) + chapter.hold_ms;
            let last_ms = span.end.saturating_sub(1).min(self.end_ms).max(span.start);
            self.clips.push(Clip { first_ms: span.start, last_ms, start_ms, end_ms });
            start_ms = end_ms;
        }
        for (chapter, clip) in chapters.iter_mut().zip(&self.clips) {
            chapter.ms = clip.start_ms;
        }
        (self, chapters)
    }

    /// Converts run time to playback time. For a moment that is cut, returns the end of the cut.
    pub fn to_playback_ms(&self, run_ms: u64) -> u64 {
        match self.clips.iter().rfind(|clip| clip.first_ms <= run_ms) {
            Some(clip) if run_ms > clip.last_ms => clip.end_ms,
            Some(clip) => clip.start_ms + self.shorten(run_ms) - self.shorten(clip.first_ms),
            None if self.clips.is_empty() => self.shorten(run_ms),
            None => 0,
        }
    }

    /// Converts playback time to run time.
    pub fn to_run_ms(&self, playback_ms: u64) -> u64 {
        let Some(clip) = self.clips.iter().rfind(|clip| clip.start_ms <= playback_ms) else {
            return self.lengthen(playback_ms);
        };
        let shortened_ms = self.shorten(clip.first_ms) + (playback_ms - clip.start_ms);
        self.lengthen(shortened_ms).clamp(clip.first_ms, clip.last_ms)
    }

    /// Subtracts the skipped parts of all pauses before `run_ms`.
    fn shorten(&self, run_ms: u64) -> u64 {
        let after = self.skips.partition_point(|skip| skip.ms <= run_ms);
        match after.checked_sub(1).and_then(|index| self.skips.get(index)) {
            Some(skip) => run_ms - skip.skipped_before - skip.duration_ms.min(run_ms - skip.ms),
            None => run_ms,
        }
    }

    /// The inverse of [`Self::shorten`]. At a skip, returns the end of the pause.
    fn lengthen(&self, playback_ms: u64) -> u64 {
        let after = self.skips.partition_point(|skip| skip.ms - skip.skipped_before <= playback_ms);
        match after.checked_sub(1).and_then(|index| self.skips.get(index)) {
            Some(skip) => playback_ms + skip.skipped_before + skip.duration_ms,
            None => playback_ms,
        }
    }

    /// The total playback time.
    pub fn duration_ms(&self) -> u64 {
        self.clips.last().map_or_else(|| self.shorten(self.end_ms), |clip| clip.end_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_pauses_are_shortened_and_every_event_keeps_its_place() {
        let gaps = [
            Gap { ms: 1000, duration_ms: 10_000 },
            Gap { ms: 12_000, duration_ms: 1500 },
            Gap { ms: 20_000, duration_ms: 2500 },
        ];
        let timeline = Timeline::new(&gaps, 30_000, Some(2000));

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

        let uncut = Timeline::new(&gaps, 30_000, None);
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
        let gaps = [Gap { ms: 100, duration_ms: 300 }];
        let (timeline, chapters) = Timeline::new(&gaps, 1000, Some(100)).with_chapters(chapters);
        assert_eq!(chapters.iter().map(|chapter| chapter.ms).collect::<Vec<_>>(), [0, 100, 450]);
        assert_eq!(timeline.duration_ms(), 650);
        assert_eq!(
            [0, 99, 100, 300, 449, 450, 650].map(|ms| timeline.to_run_ms(ms)),
            [900, 900, 0, 400, 499, 800, 1000]
        );
        assert_eq!([0, 400, 600, 900].map(|ms| timeline.to_playback_ms(ms)), [100, 300, 450, 550]);
    }
}
